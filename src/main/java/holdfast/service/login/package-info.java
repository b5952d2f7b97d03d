/// Sign-up, sign-in and passwords: hashing, throttling of guesses, and tickets that sign in another
/// device. Start with [LoginHandler]. [AccountWrites] registers accounts and changes passwords, and
/// [SsoHandler] handles single sign-on.
package holdfast.service.login;
