using Barnabas.Broker.Configuration.Constraints;
using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>Authorization and delegation tokens.</summary>
internal static class SecurityConfigs
{
    public static readonly ThemeBuilder Theme = new("Security");

    public static readonly ConfigKey<string> AuthorizerClassName =
        Theme.String("authorizer.class.name", Low).Default("").Must(new TextConstraint(EmptyAllowed: true)).ActedOn()
            .Doc("Turns ACLs on if it is org.apache.kafka.metadata.authorizer.StandardAuthorizer.");

    public static readonly ConfigKey<string?> SuperUsers =
        Theme.String("super.users", Medium).Internal().ActedOn()
            .Doc("Principals that may do everything, separated by semicolons.");

    public static readonly ConfigKey<string> AllowEveryoneIfNoAclFound =
        Theme.String("allow.everyone.if.no.acl.found", Medium).Default("false").Internal().ActedOn()
            .Doc("Whether everybody may use a resource that has no ACL at all.");

    public static readonly ConfigKey<bool> AuditEnable =
        Theme.Boolean("barnabas.audit.enable", Medium).Default(false).Internal().ActedOn()
            .Doc("Logs logins, refusals, and who reads or writes which topic or group, as JSON in the logger barnabas.audit.");

    public static readonly ConfigKey<int> AuditIntervalMs =
        Theme.Int("barnabas.audit.interval.ms", Low).Default(600_000).AtLeast(1000).Internal().ActedOn()
            .Doc("The audit writes at most one line in this time for an access that repeats.");

    public static readonly ConfigKey<string> PrincipalBuilderClass =
        Theme.Class("principal.builder.class", Medium, PerBroker)
            .Default("org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder").ActedOn()
            .Doc("Java class that determines the principal of a connection. A node starts only with the default.");

    public static readonly ConfigKey<string?> SecurityProviders =
        Theme.String("security.providers", Low).ActedOn()
            .Doc("Java security providers. A node does not start with any.");

    public static readonly ConfigKey<string?> DelegationTokenSecretKey =
        Theme.Password("delegation.token.secret.key", Medium).ActedOn()
            .Doc("Secret that signs delegation tokens.");

    public static readonly ConfigKey<string?> DelegationTokenMasterKey =
        Theme.Password("delegation.token.master.key", Medium).WithZooKeeper()
            .Doc("Older name of delegation.token.secret.key.");

    public static readonly ConfigKey<long> DelegationTokenExpiryTimeMs =
        Theme.Long("delegation.token.expiry.time.ms", Medium).Default(86_400_000).AtLeast(1).ActedOn()
            .Doc("Lifetime of a delegation token without renewal.");

    public static readonly ConfigKey<long> DelegationTokenMaxLifetimeMs =
        Theme.Long("delegation.token.max.lifetime.ms", Medium).Default(604_800_000).AtLeast(1).ActedOn()
            .Doc("Longest lifetime of a delegation token, including renewals.");

    public static readonly ConfigKey<long> DelegationTokenExpiryCheckIntervalMs =
        Theme.Long("delegation.token.expiry.check.interval.ms", Low).Default(3_600_000).AtLeast(1).ActedOn()
            .Doc("Interval between checks for expired delegation tokens.");

    public static readonly ConfigKey<string?> PasswordEncoderSecret =
        Theme.Password("password.encoder.secret", Medium).WithZooKeeper()
            .Doc("Secret that encrypts passwords stored in ZooKeeper.");

    public static readonly ConfigKey<string?> PasswordEncoderOldSecret =
        Theme.Password("password.encoder.old.secret", Medium).WithZooKeeper()
            .Doc("Previous secret, needed while password.encoder.secret is being changed.");

    public static readonly ConfigKey<string?> PasswordEncoderKeyfactoryAlgorithm =
        Theme.String("password.encoder.keyfactory.algorithm", Low).Only39()
            .Doc("Key derivation for passwords stored in ZooKeeper.");

    public static readonly ConfigKey<string> PasswordEncoderCipherAlgorithm =
        Theme.String("password.encoder.cipher.algorithm", Low).Default("AES/CBC/PKCS5Padding").Only39()
            .Doc("Cipher of passwords stored in ZooKeeper.");

    public static readonly ConfigKey<int> PasswordEncoderKeyLength =
        Theme.Int("password.encoder.key.length", Low).Default(128).AtLeast(8).WithZooKeeper()
            .Doc("Key length of passwords stored in ZooKeeper.");

    public static readonly ConfigKey<int> PasswordEncoderIterations =
        Theme.Int("password.encoder.iterations", Low).Default(4096).AtLeast(1_024).WithZooKeeper()
            .Doc("Iterations of the key derivation for passwords stored in ZooKeeper.");
}
