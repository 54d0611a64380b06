package io.mailraft.security.account;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.AccessRight;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.problem.Suggestion;
import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Command {@code mailraft account add|remove|list}, which edits a users file. The script {@code
 * mailraft} replaces {@code -d DIR} by {@code -c} and changes to the directory, as for a node.
 * Passwords are read from the terminal or standard input, because all users of the machine can see
 * arguments.
 */
public final class UsersFileCommand {
  private static final int OK = 0;
  private static final int USAGE = 2;
  private static final int NO_USER = 67;
  private static final int IO_ERROR = 74;
  private static final int CONFIG = 78;

  private static final List<String> ACTIONS = List.of("add", "remove", "list");
  private static final List<String> OPTIONS =
      List.of(
          "--file",
          "--config",
          "--directory",
          "--trust-routing",
          "--any-domain",
          "--read",
          "--operate",
          "--generate",
          "--help");

  /** Random bytes of a generated password: 192 bits. */
  private static final int GENERATED_BYTES = 24;

  private static final String HELP =
      """
      Usage: mailraft account add [--trust-routing] [--read] [--operate] [--generate]
                               [--any-domain] (-d DIR | -c FILE | -f FILE) NAME
             mailraft account remove (-d DIR | -c FILE | -f FILE) NAME
             mailraft account list (-d DIR | -c FILE | -f FILE)
      Edits a users file. Running nodes reload it within two seconds. "add" prompts for
      the password, or reads the first line of standard input. If the account exists,
      "add" replaces its password and rights.
        -d, --directory DIR the node's directory, as for "mailraft start -d"; its
                            mailraft.yaml must set access.usersFile
        -c, --config FILE   a node's settings (YAML) with access.usersFile, as for
                            "mailraft start -c"; a relative path is below the current
                            directory
        -f, --file FILE     the users file; "add" creates it if it does not exist
        --trust-routing     X-Sending-Zone in the account's messages selects their zone
        --any-domain        allow sender domains that are reserved for accounts of the cluster
        --read              allow reading the messages of all accounts
        --operate           allow cancelling and retrying the messages of all accounts
        --generate          generate a password and print it once, as SMTP and HTTP clients
                            send it, with commands to try it; with -d or -c they have
                            the addresses of the node
        -h, --help          this text
      Exit status: 0 on success, 2 for a wrong command line or password, 67 if NAME
      does not exist, 74 if the file cannot be used, 78 for invalid settings.
      """;

  private final InputStream in;
  private final PrintStream out;
  private final PrintStream err;
  private final Optional<Console> terminal;
  private Optional<Path> file = Optional.empty();
  private MailraftConfig settings = ConfigLoader.defaults();
  private Optional<String> name = Optional.empty();
  private boolean trustRouting;
  private boolean anyDomain;
  private final Set<AccessRight> rights = EnumSet.noneOf(AccessRight.class);
  private boolean generate;

  private UsersFileCommand(
      InputStream in, PrintStream out, PrintStream err, Optional<Console> terminal) {
    this.in = in;
    this.out = out;
    this.err = err;
    this.terminal = terminal;
  }

  /**
   * Runs the command.
   *
   * @param args arguments after {@code user}
   * @param terminal terminal for the password prompt; without one, the password is read from {@code
   *     in}
   * @return exit status, as in sysexits
   */
  public static int run(
      List<String> args,
      InputStream in,
      PrintStream out,
      PrintStream err,
      Optional<Console> terminal) {
    try {
      return new UsersFileCommand(in, out, err, terminal).run(args);
    } catch (ConfigException e) {
      err.println(e.getMessage());
      return CONFIG;
    } catch (IOException e) {
      err.println("mailraft: " + e.getMessage());
      return IO_ERROR;
    }
  }

  private int run(List<String> args) throws ConfigException, IOException {
    if (args.stream().anyMatch(arg -> arg.equals("-h") || arg.equals("--help"))) {
      out.print(HELP);
      return OK;
    }
    Deque<String> rest = new ArrayDeque<>(args);
    String action = rest.isEmpty() ? "" : rest.removeFirst();
    while (!rest.isEmpty()) {
      String arg = rest.removeFirst();
      boolean takesPath = Set.of("-f", "--file", "-c", "--config").contains(arg);
      if (takesPath && rest.isEmpty()) {
        return usage(arg + " needs a path");
      }
      switch (arg) {
        case "-f", "--file" -> file = Optional.of(Path.of(rest.removeFirst()));
        case "-c", "--config" -> {
          Path config = Path.of(rest.removeFirst());
          settings = ConfigLoader.load(config);
          file = settings.access().usersFile();
          if (file.isEmpty()) {
            err.println(
                config + ": access.usersFile is not set; add \"access: { usersFile: users }\"");
            return CONFIG;
          }
        }
        case "--trust-routing" -> trustRouting = true;
        case "--any-domain" -> anyDomain = true;
        case "--read" -> rights.add(AccessRight.READ);
        case "--operate" -> rights.add(AccessRight.OPERATE);
        case "--generate" -> generate = true;
        default -> {
          if (arg.startsWith("-")) {
            return usage("unknown option " + arg + "; " + Suggestion.text(arg, OPTIONS));
          }
          if (name.isPresent()) {
            return usage("unexpected argument: " + arg);
          }
          name = Optional.of(arg);
        }
      }
    }
    if (!ACTIONS.contains(action)) {
      return usage(
          (action.isEmpty() ? "the command is missing" : "unknown command " + action)
              + "; "
              + Suggestion.text(action, ACTIONS));
    }
    boolean isAdd = action.equals("add");
    if (file.isEmpty()) {
      return usage("no users file; use -d DIR or -c FILE of a node, or -f FILE");
    }
    boolean hasAddOptions = trustRouting || anyDomain || !rights.isEmpty() || generate;
    if (name.isPresent() == action.equals("list") || (!isAdd && hasAddOptions)) {
      return usage("wrong arguments for " + action + "; see mailraft account --help");
    }
    return switch (action) {
      case "add" -> add(new UsersFileEditor(file.get()), name.orElseThrow());
      case "remove" -> remove(new UsersFileEditor(file.get()), name.orElseThrow());
      case "list" -> list(new UsersFileEditor(file.get()));
      default -> usage("expected add, remove or list");
    };
  }

  private int usage(String problem) {
    err.println("mailraft account: " + problem);
    err.println("usage: mailraft account add|remove|list (-d DIR | -c FILE | -f FILE) [NAME]");
    return USAGE;
  }

  private int add(UsersFileEditor editor, String user) throws IOException {
    if (!Credentials.isName(user) || user.startsWith("#")) {
      return usage(
          "invalid name; expected 1 to "
              + Credentials.NAME_CHARS_MAX
              + " characters without a colon, without spaces at the ends, and not starting with #");
    }
    SecureRandom random = new SecureRandom();
    Optional<String> password = generate ? Optional.of(generated(random)) : password();
    if (password.isEmpty()) {
      return USAGE;
    }
    if (!new Credentials.Password(user, password.get()).isSound()) {
      return usage(
          "invalid password; expected 1 to " + Credentials.SECRET_CHARS_MAX + " characters");
    }
    Account account =
        new Account(
            user,
            trustRouting,
            rights,
            anyDomain ? AccountLimits.ANY_DOMAIN : AccountLimits.NONE,
            "");
    boolean exists =
        editor.put(user, UserEntry.format(account, PasswordHash.make(password.get(), random)));
    if (generate) {
      out.print(
          new GeneratedCredentials(
                  user,
                  password.get(),
                  user + "." + password.get(),
                  Optional.of("a@example.com"),
                  settings)
              .text());
    }
    err.println((exists ? "changed " : "added ") + user + " in " + editor.file());
    return OK;
  }

  private static String generated(SecureRandom random) {
    byte[] bytes = new byte[GENERATED_BYTES];
    random.nextBytes(bytes);
    return java.util.Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  private Optional<String> password() throws IOException {
    if (terminal.isPresent()) {
      String first = prompt(terminal.get(), "Password: ");
      if (!first.equals(prompt(terminal.get(), "Repeat password: "))) {
        err.println("mailraft account: the passwords do not match");
        return Optional.empty();
      }
      return Optional.of(first);
    }
    BufferedReader reader = new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
    return Optional.of(Optional.ofNullable(reader.readLine()).orElse(""));
  }

  private static String prompt(Console terminal, String prompt) {
    return Optional.ofNullable(terminal.readPassword(prompt)).map(String::new).orElse("");
  }

  private int remove(UsersFileEditor editor, String user) throws IOException {
    if (!editor.remove(user)) {
      err.println("mailraft account: no such account: " + user);
      return NO_USER;
    }
    err.println("removed " + user + " from " + editor.file());
    return OK;
  }

  private int list(UsersFileEditor editor) throws IOException {
    for (UserEntry user : editor.users()) {
      String rights = UserEntry.rights(user.account());
      out.println(user.name() + (rights.isEmpty() ? "" : " " + rights));
    }
    return OK;
  }
}
