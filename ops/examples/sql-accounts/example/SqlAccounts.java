package example;

import io.mailraft.plugin.AuthenticationHook;
import io.mailraft.plugin.Client;
import io.mailraft.plugin.LoginResult;
import io.mailraft.plugin.Plugin;
import io.mailraft.plugin.PluginContext;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Properties;
import java.util.ServiceLoader;

/** Checks logins with a statement of a SQL database. */
public final class SqlAccounts implements Plugin, AuthenticationHook {
  private static final int LOGIN_SECONDS_MAX = 3;

  private final Properties login = new Properties();
  private String url = "";
  private String statement = "";

  @Override
  public void start(PluginContext context) throws SQLException {
    url = (String) context.settings().get("url");
    statement = (String) context.settings().get("statement");
    login.setProperty("user", (String) context.settings().get("user"));
    login.setProperty("password", context.secret((String) context.settings().get("secret")));
    // The node is ready only if the database answers.
    connect().close();
  }

  /** Opens a connection. Mailraft remembers logins for some time, so that there are few. */
  private Connection connect() throws SQLException {
    // DriverManager does not find drivers of plugins.
    for (Driver driver : ServiceLoader.load(Driver.class, SqlAccounts.class.getClassLoader())) {
      if (driver.acceptsURL(url)) {
        return driver.connect(url, login);
      }
    }
    throw new SQLException("no driver for " + url + "; copy its jar beside that of the plugin");
  }

  @Override
  public LoginResult authenticate(Client client, String user, String password) throws SQLException {
    try (Connection connection = connect();
        PreparedStatement query = connection.prepareStatement(statement)) {
      query.setQueryTimeout(LOGIN_SECONDS_MAX);
      query.setString(1, user);
      query.setString(2, password);
      try (ResultSet account = query.executeQuery()) {
        if (!account.next()) {
          return LoginResult.UNKNOWN;
        }
        // Without this limit, a customer could send signed mail of all other customers.
        String domains = account.getString(2);
        return domains == null || domains.isBlank()
            ? LoginResult.REFUSED
            : LoginResult.accept(account.getString(1))
                .withDomains(List.of(domains.strip().split("\\s*,\\s*")));
      }
    }
  }
}
