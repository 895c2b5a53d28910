import java.math.BigDecimal;
import java.sql.*;

/** Exercises the SQL front end through JDBC, and prints what clients.slow.test.ts checks. The argument is the URL that the cluster prints. */
public class JdbcClient {
  public static void main(String[] args) throws SQLException {
    String url = args[0];
    try {
      DriverManager.getConnection(url.replaceAll("[?].*", ""));
    } catch (SQLException withoutPassword) {
      System.out.println(withoutPassword.getSQLState());
    }
    Connection first = DriverManager.getConnection(url);
    Connection second = DriverManager.getConnection(url);
    first.createStatement().execute("CREATE TABLE jdbc (id INT PRIMARY KEY, balance DECIMAL)");

    PreparedStatement insert = first.prepareStatement("INSERT INTO jdbc VALUES (?, ?)");
    for (int id = 0; id < 10; id++) {
      insert.setInt(1, id);
      insert.setBigDecimal(2, new BigDecimal("100.50"));
      insert.addBatch();
    }
    System.out.println(insert.executeBatch().length);

    // From the sixth execution on, the driver uses a named statement and binary results.
    PreparedStatement select = first.prepareStatement("SELECT balance + 1 FROM jdbc WHERE id = ?");
    for (int id = 0; id < 8; id++) {
      select.setInt(1, id);
      ResultSet rows = select.executeQuery();
      rows.next();
      if (id == 7) System.out.println(rows.getBigDecimal(1));
    }

    ResultSet columns = second.getMetaData().getColumns(null, "public", "jdbc", null);
    while (columns.next()) System.out.println(columns.getString("COLUMN_NAME") + " " + columns.getString("TYPE_NAME"));

    int updatedId = 0;
    for (Connection connection : new Connection[] {first, second}) {
      connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
      connection.setAutoCommit(false);
      Statement statement = connection.createStatement();
      statement.setFetchSize(3);
      ResultSet rows = statement.executeQuery("SELECT * FROM jdbc");
      int count = 0;
      while (rows.next()) count++;
      System.out.println(count);
      statement.execute("UPDATE jdbc SET balance = 0 WHERE id = " + updatedId++);
    }
    first.commit();
    try {
      second.commit();
    } catch (SQLException error) {
      System.out.println(error.getSQLState());
    }
  }
}
