using Barnabas.Network.Security;

namespace Barnabas.Network.Sasl.Kerberos;

/// <summary>What clients and brokers both need before they can use Kerberos. Stateless.</summary>
internal static class KerberosSetup
{
    public const string ServiceKey = "sasl.kerberos.service.name";
    public const string ConfigurationProperty = "java.security.krb5.conf";
    public const string RealmProperty = "java.security.krb5.realm";

    /// <summary>The bit for "no security layer" in the last two messages of RFC 4752. Kafka leaves encryption to TLS.</summary>
    public const byte NoSecurityLayer = 1;

    /// <summary>Prepares the system's library, and returns the path of the keytab in the JAAS entry; null if there is none.</summary>
    /// <exception cref="SettingException">The library or the keytab is missing.</exception>
    public static string? Prepare(SaslSettings settings)
    {
        string? keytab = settings.Jaas.IsTrue("useKeyTab") && settings.Jaas["keyTab"] is { Length: > 0 } location ? Path.GetFullPath(FileUrl.PathOf(location) ?? location) : null;
        if (!OperatingSystem.IsLinux())
        {
            return keytab is null && settings.Jaas["ticketCache"] is null
                ? null
                : throw new SettingException($"keyTab and ticketCache in {settings.Jaas.Source} work only on Linux: remove them to use the account of the process.");
        }

        if (!MitKerberos.IsInstalled)
        {
            throw new SettingException($"{settings.MechanismKey} asks for GSSAPI, but MIT Kerberos is missing: install libgssapi-krb5-2 or krb5-libs, or choose another mechanism.");
        }

        if (settings.Properties[ConfigurationProperty] is { } configuration)
        {
            RequireReadable(configuration, $"-D{ConfigurationProperty} in KAFKA_OPTS");
            MitKerberos.UseConfiguration(configuration);
        }

        if (keytab is not null)
        {
            RequireReadable(keytab, $"keyTab in {settings.Jaas.Source}");
        }

        return keytab;
    }

    /// <summary>The realm that <c>KAFKA_OPTS</c> or else krb5.conf names as the default; null if there is none. Call <see cref="Prepare"/> first.</summary>
    public static string? DefaultRealm(SaslSettings settings) =>
        settings.Properties[RealmProperty] ?? (OperatingSystem.IsLinux() ? MitKerberos.DefaultRealm() : null);

    private static void RequireReadable(string path, string setting)
    {
        try
        {
            File.OpenHandle(path).Dispose();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new SettingException($"{setting} cannot be read ({e.Message.TrimEnd('.')}): correct the path, or the file's permissions.");
        }
    }
}
