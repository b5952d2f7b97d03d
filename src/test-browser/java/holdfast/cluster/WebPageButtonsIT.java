package holdfast.cluster;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import com.microsoft.playwright.options.FilePayload;
import com.microsoft.playwright.options.RequestOptions;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Uses every button, menu item and switch of the web client, and checks the effect on another
/// user's page. The test fails if a control is never used.
@Tag("nightly")
@Tag("browser")
final class WebPageButtonsIT {
  /// Records the names of the controls that were shown, and of those that were clicked.
  private static final String RECORDER =
      """
      const CONTROLS = 'button, a.icon-button, input[type=checkbox], input[type=radio]';
      const LISTS = '.emoji-grid, .emoji-groups, .choose, .reactions, .name-button';
      const seen = new Set();
      // Shown only under load, when a server ends a search early.
      const used = new Set(['Older results']);
      // Shown until the list is loaded. Its two buttons duplicate those of the list.
      const isWelcome = control => control.closest('[aria-labelledby=welcome]');
      // Buttons whose names change when a message arrives.
      const counting = control => (control.matches('.to-newest, .back') ? control.className.replace(' some', '').trim() : null);
      const nameOf = control => counting(control) ?? control.closest(LISTS)?.className ??
        (control.ariaLabel ?? control.labels?.[0]?.textContent ?? control.textContent)
          .replace(/#?\\b(alice|bob|town|general|Städtchen)\\b|\\d+( members?)?/g, '…').trim();
      const look = () => document.querySelectorAll(CONTROLS).forEach(control =>
        control.checkVisibility({ visibilityProperty: true }) && !isWelcome(control) && seen.add(nameOf(control)));
      new MutationObserver(look).observe(document, { subtree: true, childList: true });
      addEventListener('click', ({ target }) => {
        const control = target.closest?.(CONTROLS);
        if (control) used.add(nameOf(control));
      }, true);
      window.unusedControls = () => [...seen].filter(name => !used.has(name)).sort();
      """;

  private static final String NEW_PASSWORD = "staple battery horse";

  private static Browsers browsers;

  private ChatPage alice;
  private ChatPage bob;
  private boolean onPhone;

  @BeforeAll
  static void startBrowser() {
    browsers = Browsers.start();
  }

  @AfterEach
  void closeVisitors() {
    browsers.reset();
  }

  @AfterAll
  static void endBrowser() {
    if (browsers != null) {
      browsers.close();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyButtonDoesWhatItPromises(boolean isPhone) throws Exception {
    onPhone = isPhone;
    try (ServerProcesses servers = WebPageIT.cluster(1)) {
      String address = WebPageIT.address(servers, 1);
      bob = new ChatPage(browsers.open(browsers.visitor(), address));
      bob.createAccount("bob");
      BrowserContext device = onPhone ? browsers.phone() : browsers.visitor();
      device.grantPermissions(List.of("clipboard-read", "clipboard-write", "notifications"));
      device.addInitScript(RECORDER);
      alice = new ChatPage(browsers.open(device, address));
      createAccount();
      createRoom();
      writeToBob();
      writeInTheRoom();
      useTheMenuOfMessages();
      usePins();
      saveAMessage();
      attachFiles();
      findThings();
      changeTheRoom();
      useAWebhook();
      inviteAndRemove();
      changeRoles();
      useSettings();
      signInElsewhere();
      leave();
      assertEquals(List.of(), alice.page().evaluate("unusedControls()"), "nobody used these");
      assertEquals(List.of(), browsers.problems());
      servers.passed();
    }
  }

  private void createAccount() {
    alice.textbox("Password").fill("seen");
    click("Show the characters");
    assertThat(alice.textbox("Password")).hasAttribute("type", "text");
    click("Hide the characters");
    assertThat(alice.textbox("Password")).hasAttribute("type", "password");
    alice.createAccount("alice");
  }

  private void createRoom() {
    List.of("Rooms", "Rooms", "People", "People").forEach(this::click);
    click("Join a room");
    click("Create a room");
    click("Cancel");
    click("Join a room");
    click("Create a room");
    alice.textbox("Name of the room").fill("town");
    alice.textbox("Topic").fill("about the town");
    flip("Private");
    flip("Private");
    click("Create");
    alice.textbox("Message").waitFor();
    bob.enterRoom("#town");
    bob.page().locator(".head").getByText("about the town").waitFor();
  }

  private void writeToBob() {
    toList();
    click("Add your full name");
    click("Close");
    click("Write to somebody");
    click("Several people");
    button("^bob").click();
    click("Write");
    say("only for you");
    bob.page().getByRole(AriaRole.LINK, named("^alice, 1 unread")).click();
    bob.sees("only for you");
    button("^About bob").click();
    for (String option : List.of("Mute", "Ignore", "Block")) {
      flip(option);
    }
    bob.say("can you read this?");
    bob.log().getByText("Not sent").waitFor();
    assertThat(alice.log()).not().containsText("can you read this?");
    for (String option : List.of("Block", "Ignore", "Mute")) {
      flip(option);
    }
    bob.button("Try again").click();
    alice.log().getByText("can you read this?").waitFor();
    click("Close");
    onMessage("can you read this?", "Reply in thread");
    assertThat(alice.page().locator(".thread [data-seq]")).containsText("can you read this?");
    click("Close");
    bob.page().getByRole(AriaRole.LINK, named("^#town")).click();
    toRoom();
  }

  private void writeInTheRoom() {
    click("Emoji");
    click("Flags");
    click("Common");
    click("tada");
    click("Send");
    bob.sees("🎉");
    bob.say("hello alice");
    for (String emoji : List.of("👍", "❤️", "😂")) {
      onMessage("hello alice", "React with " + emoji);
      reaction(emoji).waitFor();
    }
    onMessage("hello alice", "React");
    click("rocket");
    reaction("🚀").waitFor();
    alice.log().locator(".reaction", new Locator.LocatorOptions().setHasText("🚀")).click();
    assertThat(reaction("🚀")).hasCount(0);

    onMessage("hello alice", "Reply");
    alice.textbox("Reply").fill("hello yourself");
    alice.button("Send").last().click();
    message(bob, "hello alice").getByRole(AriaRole.LINK, inside("^1 reply")).waitFor();
    Locator answer = alice.page().locator(".thread [data-seq]").last();
    assertThat(answer).containsText("hello yourself");
    answer.focus();
    click("Reply");
    click("Cancel reply");
    click("Close");

    onMessage("hello alice", "Reply");
    alice.page().getByLabel("Also send to the room").check();
    alice.textbox("Reply").fill("hello again");
    click("Send");
    alice.page().locator(".thread [data-seq]").getByText("hello again").waitFor();
    message(bob, "hello again").getByRole(AriaRole.LINK, inside("^In reply to")).waitFor();
    click("Mute this thread");
    assertThat(alice.button("Mute this thread")).hasAttribute("aria-pressed", "true");
    click("Close");

    onMessage("hello again", "Edit");
    click("Cancel");
    onMessage("hello again", "Edit");
    alice.textbox("Edited text").fill("hello bob");
    click("Save");
    message(bob, "hello bob").waitFor();
  }

  private void useTheMenuOfMessages() {
    chooseFor("hello bob", "Copy text");
    assertEquals("hello bob", clipboard());
    chooseFor("hello bob", "Copy link");
    assertTrue(clipboard().matches("http.*/#/town/thread/\\d+/\\d+"), clipboard());
    chooseFor("hello bob", "Mark as unread");
    alice.log().getByText("New since").waitFor();
    chooseFor("hello bob", "Pin to the room");
    assertThat(message(alice, "hello bob")).containsText("Pinned"); // The mark moves the rows.
    click("Dismiss");
    chooseFor("hello alice", "Delete for me");
    click("Delete");
    assertThat(message(alice, "hello alice")).hasCount(0);
    assertThat(message(bob, "hello alice")).hasCount(1);
    say("a mistake");
    bob.sees("a mistake");
    chooseFor("a mistake", "Delete for everyone");
    click("Cancel");
    chooseFor("a mistake", "Delete for everyone");
    click("Delete");
    bob.sees("This message was deleted");
  }

  private void usePins() {
    bob.button("Pinned").click();
    Locator pins = bob.page().getByRole(AriaRole.COMPLEMENTARY);
    pins.getByText("hello bob").waitFor();
    bob.button("Close").click();
    click("Pinned");
    click("Unpin");
    alice.page().getByText("Nothing is pinned.").waitFor();
    click("Close");
    bob.button("Pinned").click();
    pins.getByText("Nothing is pinned.").waitFor();
    bob.button("Close").click();
  }

  private void saveAMessage() {
    chooseFor("hello bob", "Save for me");
    click("Dismiss");
    Locator dialog = alice.page().getByRole(AriaRole.DIALOG);
    toList();
    click("Saved messages");
    dialog.getByRole(AriaRole.LINK, new Locator.GetByRoleOptions().setName("Show")).click();
    assertThat(dialog).hasCount(0);
    message(alice, "hello bob").waitFor();
    toList();
    click("Saved messages");
    click("Remove");
    dialog.getByText("Nothing is saved.").waitFor();
    click("Close");
    alice.page().getByRole(AriaRole.LINK, named("^#town")).click();
  }

  private void attachFiles() {
    attach("Take a photo", "wrong.txt");
    click("Remove wrong.txt");
    attach("Choose images or files", "notes.txt");
    alice.button("Remove notes.txt").waitFor();
    // Attachments are kept with the draft.
    toList();
    alice.page().getByRole(AriaRole.LINK, named("^bob")).first().click();
    assertThat(alice.button("Remove notes.txt")).hasCount(0);
    toList();
    alice.page().getByRole(AriaRole.LINK, named("^#town")).click();
    click("Remove notes.txt");
    attach("Choose images or files", "notes.txt");
    say("my notes");
    message(bob, "my notes").getByRole(AriaRole.LINK, inside("^notes.txt")).waitFor();
  }

  /// Attaches a file. Only a phone shows a menu of sources.
  private void attach(String source, String name) {
    Runnable open =
        () -> {
          click("Attach");
          if (onPhone) {
            choose(source);
          }
        };
    alice
        .page()
        .waitForFileChooser(open)
        .setFiles(new FilePayload(name, "text/plain", new byte[] {'a'}));
  }

  private void findThings() {
    say("long\n".repeat(60));
    message(bob, "long").waitFor();
    click("Show all");
    // The list follows new messages until the user scrolls away from the end.
    alice
        .page()
        .waitForFunction(
            "() => { document.querySelector('.log').scrollTop = 0; return !document.querySelector('.at-end'); }");
    button("^Newest messages").click();
    assertThat(button("^Newest messages")).hasCount(0);
    alice.page().getByRole(AriaRole.LINK, named("^Search in this")).click();
    alice.page().getByRole(AriaRole.SEARCHBOX).fill("in:#town hello");
    alice.page().getByRole(AriaRole.LINK, named("hello bob")).click();
    alice.page().locator(".thread .target").getByText("hello bob").waitFor();
    click("Close");
    message(alice, "hello bob").waitFor();
    toList();
    click("Go to or search (Ctrl+K)");
    alice.page().getByRole(AriaRole.COMBOBOX).fill("town");
    alice.page().keyboard().press("Enter");
    alice.textbox("Message").waitFor();
  }

  private void changeTheRoom() {
    if (!onPhone) {
      // In a window of this width, the panel covers the star.
      List.of("Favourite", "Favourites", "Favourites", "Favourite").forEach(this::click);
    }
    click("Invite people");
    click("Change the topic");
    click("Cancel");
    click("Change the topic");
    alice.textbox("Topic").fill("about something else");
    click("Save");
    bob.page().locator(".head").getByText("about something else").waitFor();
    for (String option : List.of("All messages", "Mute")) {
      flip(option);
      flip(option);
    }
    if (onPhone) {
      List.of("Favourite", "Favourite").forEach(this::flip);
    }
    for (String title : List.of("Städtchen", "")) {
      alice.textbox("Title").fill(title);
      click("Set title");
      assertThat(bob.page().locator(".head h1")).hasText(title.isEmpty() ? "#town" : title);
      assertThat(alice.page().locator(".head h1")).hasText(title.isEmpty() ? "#town" : title);
    }
    // WebPageRenameIT has a rename that succeeds, which changes the labels of other buttons.
    alice.textbox("Room name").fill("general");
    click("Rename");
    alice.page().getByText("#general already exists").waitFor();
    alice.textbox("Name to add").fill("bob");
    click("Add member");
    alice.page().getByText("bob is a member.").waitFor();
    List.of("Reserve @all", "Reserve @all").forEach(this::flip);
    for (String option : List.of("Read-only", "Archived")) {
      flip(option);
      assertThat(bob.textbox("Message")).hasCount(0);
      flip(option);
      bob.textbox("Message").waitFor();
    }
    alice
        .page()
        .locator(".people .name-button", new Page.LocatorOptions().setHasText("bob"))
        .click();
    alice.page().getByText("Online now").waitFor();
    click("Close");
    Locator lock = bob.page().getByTitle("Private");
    flip("Private");
    lock.waitFor();
    flip("Private");
    click("Make public");
    assertThat(lock).hasCount(0);
    click("Create a link");
    click("Copy");
    assertTrue(clipboard().contains("/#/join/"), clipboard());
    button("^End the link").click();
    assertThat(button("^End the link")).hasCount(0);
  }

  private void useAWebhook() {
    alice.textbox("Name of the webhook").fill("cron");
    click("Add a webhook");
    click("Copy the address");
    String address = alice.textbox("Address of the webhook").inputValue();
    assertEquals(address, clipboard());
    RequestOptions body = RequestOptions.create().setData("backup done");
    assertEquals("ok", bob.page().request().post(address, body).text());
    assertThat(message(bob, "backup done")).containsText("cron[bot]");
    alice.button("Replace the webhook cron[bot]").dblclick();
    assertThat(alice.textbox("Address of the webhook")).not().hasValue(address);
    assertEquals(404, bob.page().request().post(address, body).status());
    String replaced = alice.textbox("Address of the webhook").inputValue();
    assertEquals("ok", bob.page().request().post(replaced, body).text());
    assertThat(button("^End the webhook")).hasCount(1);
    click("End the webhook cron[bot]");
    assertThat(button("^End the webhook")).hasCount(0);
    assertEquals(404, bob.page().request().post(replaced, body).status());
  }

  private void inviteAndRemove() {
    chooseForBob("Remove from the room");
    bob.page().getByText("alice removed you from this room").waitFor();
    alice.textbox("Name to invite").fill("bob");
    click("Invite");
    click("Withdraw the invitation of bob");
    assertThat(alice.button("Withdraw the invitation of bob")).hasCount(0);
    alice.textbox("Name to invite").fill("bob");
    click("Invite");
    alice.button("Withdraw the invitation of bob").waitFor();
    alice.page().getByText("bob is invited.").waitFor();
    bob.button("Join #town").click();
    bob.textbox("Message").waitFor();
    chooseForBob("Ban from the room");
    bob.page().getByText("alice removed you from this room").waitFor();
    bob.page().getByText("You are banned").waitFor();
    assertThat(bob.button("Join #town")).hasCount(0);
    click("Unban bob");
    assertThat(alice.button("Unban bob")).hasCount(0);
    bob.button("Join #town").click();
    bob.textbox("Message").waitFor();
  }

  private void changeRoles() {
    bob.page().getByRole(AriaRole.BUTTON, named("^About #town")).click();
    Locator moderates = bob.button("Change the topic");
    Locator owns = bob.page().getByLabel("Private");
    assertThat(moderates).hasCount(0);
    chooseForBob("Make moderator");
    moderates.waitFor();
    chooseForBob("Make owner");
    owns.waitFor();
    chooseForBob("Make member");
    assertThat(moderates).hasCount(0);
    bob.button("Close").click();
    chooseForBob("Write to bob");
    alice.page().getByRole(AriaRole.HEADING, named("^bob$")).waitFor();
  }

  private void useSettings() {
    toList();
    click("Settings of alice");
    setProfile();
    for (String theme : List.of("Dark", "Light", "System")) {
      alice.page().getByRole(AriaRole.RADIO, named(theme)).check();
    }
    flip("On this device");
    flip("Show the message text");
    flip("On this device");
    click("Change the password");
    click("Cancel");
    click("Change the password");
    alice.textbox("Current password").fill(ChatPage.PASSWORD);
    alice.textbox("New password").fill(NEW_PASSWORD);
    click("Change");
    alice.page().getByText("Password changed.").waitFor();
  }

  private void setProfile() {
    Locator head = message(bob, "hello bob").locator(".message-head");
    alice.textbox("Full name").fill("Alice Müller");
    click("Save name");
    assertThat(head).containsText("Alice Müller @alice");
    bob.textbox("Message").fill("@mull");
    bob.page().getByRole(AriaRole.OPTION, named("^Alice Müller @alice")).click();
    assertThat(bob.textbox("Message")).hasValue("@alice ");
    bob.textbox("Message").fill("");

    Locator avatar = message(bob, "hello bob").locator(".avatar img");
    FilePayload image = new FilePayload("me.png", "image/png", bob.page().screenshot());
    alice.page().waitForFileChooser(() -> click("Choose a picture")).setFiles(image);
    assertThat(avatar).hasJSProperty("naturalWidth", 128);
    click("Remove the picture");
    assertThat(avatar).hasCount(0);
  }

  private void signInElsewhere() {
    click("Show a link");
    click("Cancel");
    click("Show a link");
    alice.textbox("Your password").fill(NEW_PASSWORD);
    click("Show a link");
    click("Copy");
    ChatPage other = new ChatPage(browsers.open(browsers.visitor(), clipboard()));
    WebPageIT.useLink(other);
    other.button("Settings of alice").waitFor();
    Locator signOutOther = button("^Sign out web page");
    for (int i = 0; i < 10 && !signOutOther.isVisible(); i++) {
      click("Close");
      click("Settings of alice");
      alice.page().waitForTimeout(1_000); // Servers list a sign-in a little later.
    }
    signOutOther.click();
    other.textbox("Name").waitFor();
    click("Sign out");
    alice.textbox("Name").fill("alice");
    alice.textbox("Password").fill(NEW_PASSWORD);
    click("Sign in");
  }

  private void leave() {
    toRoom();
    button("^About #town").click();
    click("Delete the room");
    click("Cancel");
    click("Leave #town");
    click("Cancel");
    click("Leave #town");
    alice.button("Cancel").waitFor();
    click("Leave #town");
    Locator members = bob.page().locator(".about-button");
    assertThat(members).hasText("1");
    toList();
    click("Join a room");
    alice.textbox("Room").fill("#town");
    click("Join");
    assertThat(members).hasText("2");
    toList();
    click("Settings of alice");
    click("Delete the account");
    click("Cancel");
    click("Delete the account");
    alice.textbox("Your password").fill(NEW_PASSWORD);
    click("Delete for good");
    alice.textbox("Name").waitFor();
  }

  private static Page.GetByRoleOptions named(String pattern) {
    return new Page.GetByRoleOptions().setName(Pattern.compile(pattern));
  }

  private static Locator.GetByRoleOptions inside(String pattern) {
    return new Locator.GetByRoleOptions().setName(Pattern.compile(pattern));
  }

  private Locator button(String pattern) {
    return alice.page().getByRole(AriaRole.BUTTON, named(pattern));
  }

  /// Clicks the button with this name. If there are several, it takes the last, which is the
  /// topmost.
  private void click(String name) {
    alice.button(name).last().click();
  }

  /// Changes a switch, and waits until a server has confirmed it.
  private void flip(String name) {
    Locator box = alice.page().getByRole(AriaRole.CHECKBOX, named("^" + name));
    box.setChecked(!box.isChecked());
  }

  private void say(String text) {
    alice.textbox("Message").fill(text);
    click("Send");
  }

  private void toList() {
    Locator back = alice.page().getByRole(AriaRole.LINK, named("^Back to the list"));
    if (back.isVisible()) {
      back.click();
    }
  }

  private void toRoom() {
    toList();
    alice.page().getByRole(AriaRole.LINK, named("^#town")).click();
  }

  private static Locator message(ChatPage page, String text) {
    return page.log()
        .getByRole(AriaRole.ARTICLE)
        .filter(
            new Locator.FilterOptions()
                .setHas(page.page().locator(".text", new Page.LocatorOptions().setHasText(text))));
  }

  private Locator reaction(String emoji) {
    return bob.log().locator(".reaction", new Locator.LocatorOptions().setHasText(emoji));
  }

  private void onMessage(String text, String button) {
    Locator message = message(alice, text);
    if (onPhone) {
      message.locator(".text").tap();
    } else {
      message.hover();
    }
    message
        .getByRole(AriaRole.BUTTON, new Locator.GetByRoleOptions().setName(button).setExact(true))
        .click();
  }

  private void chooseFor(String message, String entry) {
    onMessage(message, "More");
    choose(entry);
  }

  private void chooseForBob(String entry) {
    click("More about bob");
    choose(entry);
  }

  private void choose(String entry) {
    alice.page().getByRole(AriaRole.MENUITEM, named("^" + entry + "$")).click();
  }

  private String clipboard() {
    return (String) alice.page().evaluate("navigator.clipboard.readText()");
  }
}
