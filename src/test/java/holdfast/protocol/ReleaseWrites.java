package holdfast.protocol;

import static org.awaitility.Awaitility.await;

import java.awt.image.BufferedImage;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.module.ModuleDescriptor.Version;
import java.time.Duration;
import java.util.Base64;
import javax.imageio.ImageIO;
import tools.jackson.databind.JsonNode;

/// Writes every kind of data that a release has. Add a line for each new kind.
///
/// Push subscriptions are missing, because a released server accepts only real push services.
/// `ReleaseDataWriter` adds what takes days: expired messages and cleared read marks.
public final class ReleaseWrites {
  /// One request per line: the first release that has it, the sender, the type and the payload.
  /// `$r` is the round, which keeps the names of different rounds apart.
  private static final String SCRIPT =
      """
      1.0 operator SET_REGISTRATION {'registration':'guests'}
      1.0 nobody REGISTER {'username':'alice$r',$password,'general':true}
      1.0 nobody REGISTER {'username':'bob$r',$password,'general':true}
      1.0 nobody REGISTER {'username':'gone$r',$password}
      1.0 nobody REGISTER {'username':'off$r',$password}
      1.0 alice$r SET_PROFILE {'name':'Alice Müller','face':'$face'}
      1.0 alice$r SET_PREFERENCE {'name':'theme','value':'dark'}
      1.0 alice$r CREATE_ROOM {'room':'#garden$r'}
      1.0 alice$r SET_TOPIC {'room':'#garden$r','topic':'Tomatoes 🍅'}
      1.0 alice$r SET_INVITE_CODE {'room':'#garden$r','invite_code':'garden-invite-code-$r','uses':5}
      1.0 nobody REGISTER {'username':'carol$r',$password,'invite_code':'garden-invite-code-$r'}
      1.0 bob$r JOIN_ROOM {'room':'#garden$r'}
      1.0 gone$r JOIN_ROOM {'room':'#garden$r'}
      1.0 off$r JOIN_ROOM {'room':'#garden$r'}
      1.0 alice$r SET_ROLE {'room':'#garden$r','username':'bob$r','role':'moderator'}
      1.0 alice$r SEND {'to':'#garden$r','text':'ripe tomatoes, @bob$r?\\n東京 🐙'}
      1.0 bob$r SEND {'to':'#garden$r','text':'save me one','reply_to':1}
      1.0 carol$r SEND {'to':'#garden$r','text':'two, even','reply_to':2}
      1.0 alice$r SEND {'to':'#garden$r','text':'@all harvest today'}
      1.0 bob$r SEND {'to':'#garden$r','text':'a tpyo'}
      1.0 bob$r EDIT {'conversation':'#garden$r','seq':5,'text':'a typo'}
      1.0 carol$r SEND {'to':'#garden$r','text':'spam'}
      1.0 bob$r DELETE {'conversation':'#garden$r','seq':6,'reason':'off topic'}
      1.0 gone$r SEND {'to':'#garden$r','text':'farewell'}
      1.0 carol$r DELETE {'conversation':'#garden$r','seq':7,'for':'me'}
      1.0 alice$r SEND {'to':'#garden$r','text':'photo','files':[{'file':'$file','name':'größe.png','preview':'$file','width':640,'height':480}]}
      1.0 bob$r REACT {'conversation':'#garden$r','seq':1,'emoji':'👍'}
      1.0 carol$r REACT {'conversation':'#garden$r','seq':1,'emoji':'👍'}
      1.0 bob$r PIN {'room':'#garden$r','seq':4}
      1.0 bob$r SAVE {'conversation':'#garden$r','seq':8}
      1.0 bob$r SET_PREFERENCE {'name':'mute.#garden$r','value':'on'}
      1.0 carol$r MARK_READ {'conversation':'#garden$r','seq':7}
      1.0 alice$r CREATE_WEBHOOK {'room':'#garden$r','secret':'$secret','name':'weather$r'}
      1.0 nobody POST_WEBHOOK {'secret':'$secret','text':'frost tonight'}
      1.0 alice$r BAN {'room':'#garden$r','username':'off$r'}
      1.0 nobody LOGIN {'username':'guest$r','guest':true}
      1.0 nobody JOIN_ROOM {'room':'#garden$r'}
      1.0 nobody SEND {'to':'#garden$r','text':'just visiting'}
      1.0 nobody LOGOUT {'end':true}
      1.0 alice$r SEND {'to':'@bob$r','text':'private tomatoes'}
      1.0 bob$r SEND {'to':'@alice$r','text':'plan','files':[{'file':'$file','name':'plan.png'}]}
      1.0 bob$r SEND {'to':'@bob$r','text':'note to self','notice':true}
      1.0 gone$r SEND {'to':'@alice$r','text':'last words'}
      1.0 gone$r DELETE_ACCOUNT {$password}
      1.0 carol$r BLOCK {'username':'off$r'}
      1.0 alice$r CREATE_ROOM {'room':'#secret$r','private':true}
      1.0 alice$r SEND {'to':'#secret$r','text':'secret tomatoes'}
      1.0 alice$r INVITE {'room':'#secret$r','username':'bob$r'}
      1.0 alice$r INVITE {'room':'#secret$r','username':'carol$r'}
      1.0 bob$r JOIN_ROOM {'room':'#secret$r'}
      1.0 carol$r CREATE_ROOM {'room':'#left$r'}
      1.0 carol$r SEND {'to':'#left$r','text':'alone here'}
      1.0 carol$r LEAVE_ROOM {'room':'#left$r'}
      1.0 carol$r CREATE_ROOM {'room':'#given$r'}
      1.0 operator GIVE_ROOM {'room':'#given$r','username':'bob$r'}
      1.0 bob$r SET_PRIVATE {'room':'#given$r','private':true}
      1.0 operator DISABLE_ACCOUNT {'username':'off$r'}
      1.0 operator CREATE_ACCOUNT {'username':'new$r','password':'one-time password'}
      1.0 operator ISSUE_INVITE_CODE {'invite_code':'sign-up-invite-code-$r','uses':3}
      1.0 operator ANNOUNCE {'text':'news $r'}
      1.1 operator SET_ADMINISTRATOR {'username':'alice$r'}
      1.1 bob$r MARK_SEEN {'conversation':'#garden$r','seqs':[1]}
      1.1 alice$r MUTE_THREAD {'conversation':'#garden$r','seq':1}
      1.1 bob$r CREATE_GROUP {'room':'#us$r','title':'Just us','usernames':['carol$r']}
      1.1 bob$r SEND {'to':'#us$r','text':'too big','files':[{'file':'$file','name':'big.png'}]}
      1.1 operator REMOVE_FILES {'files':['$last']}
      1.1 alice$r SET_ROOM {'room':'#secret$r','title':'Büro','posting':'nobody'}
      1.1 operator IMPORT_ACCOUNT {'source':$r,'item':$r1,'username':'old$r','name':'Old Hand'}
      1.1 operator IMPORT_ROOM {'source':$r,'item':$r2,'room':'#old$r','topic':'History','private':false}
      1.1 operator IMPORT_MESSAGES {'messages':[{'item':$r2,'seq':1,'sender':'old$r','time':1500000000001,'text':'old tomatoes','reactions':[{'emoji':'👍','by':'old$r'}]}]}
      1.1 operator IMPORT_MESSAGES {'messages':[{'item':$r2,'seq':2,'sender':'old$r','time':1500000000002,'text':'old reply','reply_to':1,'edited':1500000000003}]}
      1.1 operator IMPORT_MEMBERS {'item':$r2,'usernames':['old$r','carol$r']}
      1.1 operator END_IMPORT {'item':$r2,'pins':[1]}
      1.1 operator IMPORT_DIRECT {'source':$r,'item':$r3,'first':'old$r','second':'carol$r'}
      1.1 operator IMPORT_MESSAGES {'messages':[{'item':$r3,'seq':1,'sender':'old$r','time':1500000000004,'text':'old direct'}]}
      1.1 operator END_IMPORT {'item':$r3}
      1.1 operator IMPORT_ROOM {'source':$r,'item':$r4,'room':'#locked$r','private':false}
      1.1 operator ISSUE_CLAIM {'username':'old$r','code':'$secret'}
      1.2 bob$r SEND {'to':'#garden$r','text':'for all to see','reply_to':1,'broadcast':true}
      1.2 operator SET_SSO_EXEMPT {'username':'bob$r'}
      1.2 operator IMPORT_ACCOUNT {'source':$r,'item':$r5,'username':'pictured$r','face':'$face'}
      1.3 operator CREATE_ACCOUNT {'username':'bot$r','password':'one-time password','bot':true}
      1.3 operator CREATE_ADMINISTRATOR {'username':'boss$r','password':'one-time password'}
      1.5 carol$r JOIN_ROOM {'room':'#left$r'}
      1.5 carol$r DELETE_ROOM {'room':'#left$r'}
      1.5 operator REMOVE_ACCOUNT {'username':'bot$r'}
      1.5 carol$r CREATE_ROOM {'room':'#empty$r','private':true}
      1.5 carol$r SEND {'to':'#empty$r','text':'kept tomatoes'}
      1.5 carol$r LEAVE_ROOM {'room':'#empty$r'}
      1.5 carol$r WITHDRAW {}
      1.5 bob$r SET_PREFERENCE {'name':'highlight','add':'frost','value':'frost'}
      1.5 bob$r SEND {'to':'#garden$r','text':'unseen','seen':0}
      1.5 nobody REGISTER {'username':'erased$r',$password}
      1.5 erased$r SEND {'to':'@alice$r','text':'erased tomatoes'}
      1.5 operator REMOVE_ACCOUNT {'username':'erased$r','messages':true}
      1.5 operator REMOVE_MESSAGES {'username':'erased$r'}
      1.5 operator SET_RETENTION {'days':36500}
      1.6 alice$r CREATE_ROOM {'room':'#draft$r','private':true}
      1.6 alice$r ADD_MEMBERS {'room':'#draft$r','usernames':['bob$r']}
      1.6 alice$r SET_ROOM {'room':'#draft$r','reserve_all':true}
      1.6 alice$r RENAME_ROOM {'room':'#draft$r','name':'#launch$r'}
      1.6 operator ISSUE_EXTERNAL_LINK {'invite_code':'external-invite-code-$r','rooms':['#launch$r'],'uses':2}
      1.6 nobody REGISTER {'username':'outside$r',$password,'invite_code':'external-invite-code-$r'}
      1.6 outside$r SEND {'to':'#launch$r','text':'contracted tomatoes'}
      1.6 nobody REGISTER {'username':'maiden$r',$password}
      1.6 operator ADD_ACCOUNTS {'room':'#launch$r','usernames':['maiden$r']}
      1.6 maiden$r SEND {'to':'#draft$r','text':'sent to an alias, @bob$r'}
      1.6 maiden$r SEND {'to':'@alice$r','text':'under my first name'}
      1.6 operator RENAME_ACCOUNT {'username':'maiden$r','name':'married$r'}
      1.6 operator CREATE_ACCOUNT {'username':'robot$r',$password,'bot':true,'responsible':'bob$r'}
      1.6 nobody REGISTER {'username':'leaver$r',$password}
      1.6 leaver$r CREATE_ROOM {'room':'#handed$r'}
      1.6 leaver$r SEND {'to':'#handed$r','text':'held tomatoes'}
      1.6 operator DISABLE_ACCOUNT {'username':'leaver$r','successor':'carol$r'}
      1.6 operator SET_HOLD {'room':'#handed$r'}
      1.6 bob$r CREATE_ROOM {'room':'#welcome$r'}
      1.6 operator SET_DEFAULT_ROOM {'room':'#welcome$r'}
      1.6 bob$r CREATE_ROOM {'room':'#reserved$r','private':true}
      1.6 bob$r DELETE_ROOM {'room':'#reserved$r'}
      1.6 nobody REGISTER {'username':'forgotten$r',$password}
      1.6 forgotten$r JOIN_ROOM {'room':'#garden$r'}
      1.6 forgotten$r REACT {'conversation':'#garden$r','seq':4,'emoji':'👍'}
      1.6 forgotten$r LEAVE_ROOM {'room':'#garden$r','reason':'erased tomatoes'}
      1.6 operator REMOVE_ACCOUNT {'username':'forgotten$r','messages':true}
      1.6 operator REMOVE_MESSAGES {'username':'forgotten$r'}
      1.6 operator IMPORT_ACCOUNT {'source':$r,'item':$r6,'username':'visitor$r','external':true}
      1.0 operator SET_REGISTRATION {'registration':'invite'}
      """;

  /// Later than every release, so that all lines apply.
  private static final String CURRENT = "999";

  private final ReleaseClients clients;
  private int uploads;
  private String lastFile = "";

  public ReleaseWrites(ReleaseClients clients) {
    this.clients = clients;
  }

  /// Sends all requests. Each must succeed.
  public void write(int round) throws Exception {
    write(round, CURRENT);
  }

  /// Sends the requests that `release` has. Each must succeed.
  public void write(int round, String release) throws Exception {
    String script =
        SCRIPT
            .replace("$password", "'password':'%s'".formatted(TestServers.PASSWORD))
            .replace("$secret", secret(round))
            .replace("$face", avatar())
            .replace("$r", Integer.toString(round));
    for (String line : script.lines().toList()) {
      String[] parts = line.split(" ", 4);
      if (isAtLeast(release, parts[0])) {
        try {
          send(clients.of(parts[1]), parts[2], parts[3]);
        } catch (AssertionError e) {
          throw new AssertionError(line + ": " + e.getMessage(), e);
        }
      }
    }
  }

  /// Returns the secret of a round's webhook, which is also the code of its claim link.
  static String secret(int round) {
    return "%032d".formatted(round);
  }

  public static boolean isAtLeast(String release, String first) {
    return Version.parse(release).compareTo(Version.parse(first)) >= 0;
  }

  private void send(RawClient client, String type, String template) throws IOException {
    String payload = template.replace("$last", lastFile);
    while (payload.contains("$file")) {
      lastFile = FileClient.upload(client, FileClient.image(300 + uploads++));
      payload = payload.replaceFirst("\\$file", lastFile);
    }
    String complete = payload;
    String[] header =
        type.equals("WITHDRAW") ? new String[] {"'request_id':'withdrawn'"} : new String[0];
    JsonNode response =
        await()
            .pollInSameThread()
            .pollDelay(Duration.ZERO)
            .until(
                () -> client.ask(type, complete, header),
                one -> !one.at("/payload/code").asString("").matches("BUSY|RATE_LIMITED"));
    JsonNode next = RawClient.okPayload(response).path("next");
    if (type.equals("REMOVE_MESSAGES") && !next.isMissingNode()) {
      send(client, type, payload.replaceFirst("(,'after':.*)?}$", ",'after':%s}".formatted(next)));
    }
  }

  private static String avatar() throws IOException {
    ByteArrayOutputStream jpeg = new ByteArrayOutputStream();
    ImageIO.write(new BufferedImage(16, 16, BufferedImage.TYPE_INT_RGB), "jpeg", jpeg);
    return Base64.getEncoder().encodeToString(jpeg.toByteArray());
  }
}
