using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Security;
using Barnabas.Protocol.Configuration;

namespace Barnabas.ZooKeeper.Security;

/// <summary>ZooKeeper's sections of the JAAS file that <c>KAFKA_OPTS</c> names. Stateless.</summary>
internal static class JaasSection
{
    /// <summary>Returns the section's first entry; null if there is no file, or no such section in it.</summary>
    /// <exception cref="SettingException">The file cannot be read, or the section asks for Kerberos.</exception>
    public static JaasEntry? Find(SystemProperties properties, string section) => Entries(properties, section).FirstOrDefault();

    /// <summary>Returns the passwords by user. As in ZooKeeper, all entries of the section count, and a user's last entry wins.</summary>
    /// <exception cref="SettingException">The file cannot be read, or the section asks for Kerberos.</exception>
    public static Dictionary<string, string> Users(SystemProperties properties, string section) =>
        Entries(properties, section).SelectMany(static entry => entry.WithPrefix("user_")).Reverse().DistinctBy(static user => user.Key).ToDictionary();

    private static List<JaasEntry> Entries(SystemProperties properties, string section)
    {
        if (properties[JaasLookup.FileProperty]?.TrimStart('=') is not { Length: > 0 } path)
        {
            return [];
        }

        List<JaasEntry> entries = JaasParser.ParseFile(Read(path), path, properties).GetValueOrDefault(section, []);
        return entries is [var first, ..] && first.Module.EndsWith("Krb5LoginModule", StringComparison.Ordinal)
            ? throw new SettingException($"Section {section} of {path} asks for Kerberos, which Barnabas does not support for ZooKeeper: use DigestLoginModule or TLS certificates.")
            : entries;
    }

    private static string Read(string path)
    {
        try
        {
            return TextFile.Read(path.StartsWith("file:", StringComparison.Ordinal) ? path["file:".Length..] : path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new SettingException($"{JaasLookup.FileProperty} names {path}, which cannot be read: {e.Message}");
        }
    }
}
