using Barnabas.Network.Security;

namespace Barnabas.Network.Sasl;

/// <summary>The supported mechanisms, and the Java login modules that stand for them in JAAS text.</summary>
internal static class SaslMechanisms
{
    public const string Plain = "PLAIN";
    public const string ScramSha256 = "SCRAM-SHA-256";
    public const string ScramSha512 = "SCRAM-SHA-512";
    public const string OAuthBearer = "OAUTHBEARER";
    public const string Gssapi = "GSSAPI";

    public static IReadOnlyList<string> All { get; } = [Plain, ScramSha256, ScramSha512, OAuthBearer, Gssapi];

    /// <summary>Finds a mechanism in any spelling, such as Confluent.Kafka's <c>ScramSha256</c>; null if there is none.</summary>
    public static string? Find(string name) => All.FirstOrDefault(known => known.Where(char.IsLetterOrDigit).SequenceEqual(name.ToUpperInvariant().Where(char.IsLetterOrDigit)));

    /// <summary>Returns the mechanism that the value of a key names.</summary>
    /// <exception cref="SettingException">The mechanism is not supported.</exception>
    public static string Require(string key, string name) =>
        Find(name) ?? throw new SettingException($"{key} names '{name}', which is not supported: choose from {string.Join(", ", All)}.");

    public static string ModuleOf(string mechanism) => mechanism switch
    {
        Plain => "org.apache.kafka.common.security.plain.PlainLoginModule",
        ScramSha256 or ScramSha512 => "org.apache.kafka.common.security.scram.ScramLoginModule",
        OAuthBearer => "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule",
        _ => "com.sun.security.auth.module.Krb5LoginModule",
    };

    public static bool UsesPassword(string mechanism) => mechanism is Plain or ScramSha256 or ScramSha512;
}
