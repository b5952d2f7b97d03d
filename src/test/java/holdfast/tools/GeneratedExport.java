package holdfast.tools;

import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/// Writes a Mattermost export of any size, with threads, reactions, mentions, direct messages, an
/// archived room and deactivated users. Arguments: FILE MESSAGES USERS.
public final class GeneratedExport {
  private static final int ROOMS = 20;
  private static final long FIRST_TIME_MS = 1_600_000_000_000L;
  private static final String TEXT =
      "the kiln is ready and the glaze has dried, so we fire it tonight ".repeat(2);

  private GeneratedExport() {}

  public static void main(String[] arguments) throws IOException {
    write(Path.of(arguments[0]), Integer.parseInt(arguments[1]), Integer.parseInt(arguments[2]));
  }

  /// Writes the export. The last two users are deactivated, and `room-0` is archived.
  public static void write(Path file, int messages, int users) throws IOException {
    try (Writer out = Files.newBufferedWriter(file)) {
      line(out, "version", "1");
      line(out, "team", "{'name':'t','type':'O'}");
      List<String> memberships = new ArrayList<>();
      for (int room = 0; room < ROOMS; room++) {
        line(
            out,
            "channel",
            "{'team':'t','name':'room-"
                + room
                + "','type':'O','deleted_at':"
                + (room == 0 ? 1 : 0)
                + "}");
        memberships.add("{'name':'room-" + room + "'}");
      }
      for (int user = 0; user < users; user++) {
        line(
            out,
            "user",
            "{'username':'user"
                + user
                + "','delete_at':"
                + (user >= users - 2 ? 1 : 0)
                + ",'teams':[{'name':'t','channels':"
                + memberships
                + "}]}");
      }
      Random random = new Random(1);
      for (int i = 0; i < messages; i++) {
        int user = random.nextInt(users);
        String post = post(i, user);
        if (i % 4 == 0 && i + 1 < messages) {
          post +=
              ",'replies':[{"
                  + post(++i, user)
                  + "}],'reactions':[{'user':'user0','emoji_name':'+1'}]";
        }
        if (i % 10 == 3) {
          line(
              out,
              "direct_post",
              "{'channel_members':['user"
                  + user
                  + "','user"
                  + (user + 1) % users
                  + "'],"
                  + post
                  + "}");
        } else {
          line(
              out,
              "post",
              "{'team':'t','channel':'room-" + random.nextInt(ROOMS) + "'," + post + "}");
        }
      }
    }
  }

  private static String post(int number, int user) {
    return "'user':'user"
        + user
        + "','create_at':"
        + (FIRST_TIME_MS + 1_000L * number)
        + ",'message':'"
        + number
        + " "
        + TEXT
        + (number % 7 == 0 ? "@user0 :fire:" : "ok")
        + "'";
  }

  private static void line(Writer out, String type, String record) throws IOException {
    out.write(("{'type':'" + type + "','" + type + "':" + record + "}\n").replace('\'', '"'));
  }
}
