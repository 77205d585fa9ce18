import java.sql.DriverManager;

/** Prints the account to which a JDBC URL logs in; see first-login.sh. */
public class Login {
    public static void main(String[] args) throws Exception {
        try (var db = DriverManager.getConnection(args[0], System.getenv("ACCOUNT"), System.getenv("PASSWORD"))) {
            var rows = db.createStatement().executeQuery("SELECT CURRENT_USER()");
            rows.next();
            System.out.println(rows.getString(1));
        }
    }
}
