/// Sign-up, sign-in and passwords: hashing, the limits on guessing, and tickets for another device.
/// Start with [LoginHandler]; [AccountWrites] registers accounts and changes passwords, and
/// [SsoHandler] handles single sign-on.
package holdfast.service.login;
