using Barnabas.Network.Security;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Network.Sasl.Jaas;

/// <summary>Finds the JAAS entry of a mechanism where Kafka looks for it: in a configuration key, else in the file that <c>KAFKA_OPTS</c> names. Stateless.</summary>
internal static class JaasLookup
{
    public const string FileProperty = "java.security.auth.login.config";

    private const string Allowed = "org.apache.kafka.allowed.login.modules";
    private const string Disallowed = "org.apache.kafka.disallowed.login.modules";

    /// <summary>Returns null if there is neither a configured value nor a file with one of the sections.</summary>
    /// <param name="mechanism">One of <see cref="SaslMechanisms"/>.</param>
    /// <param name="key">The configuration key.</param>
    /// <param name="text">Its value, if it is set.</param>
    /// <param name="properties">The system properties that name the file and restrict the modules.</param>
    /// <param name="sections">The sections of the file to try, in order.</param>
    /// <exception cref="SettingException">The text or file is malformed, or has no module for the mechanism.</exception>
    public static JaasEntry? Find(string mechanism, string key, string? text, SystemProperties properties, params string[] sections)
    {
        List<JaasEntry> entries = FindAll(key, text, properties, sections);
        if (entries is not [var first, ..])
        {
            return null;
        }

        string module = SaslMechanisms.ModuleOf(mechanism);
        // Kafka takes a user name and password from either of the two modules that have them.
        return entries.Find(entry => entry.Module == module)
            ?? entries.Find(entry => SaslMechanisms.UsesPassword(mechanism) && SaslMechanisms.All.Where(SaslMechanisms.UsesPassword).Select(SaslMechanisms.ModuleOf).Contains(entry.Module))
            ?? throw new SettingException($"{first.Source} names {first.Module}, but the mechanism is {mechanism}: use {module}, or set the mechanism that you mean.");
    }

    /// <summary>
    /// Returns the entry in the text, else those of the first section that the file has, else none. The parameters are those of <see cref="Find"/>.
    /// </summary>
    /// <exception cref="SettingException">The text or file is malformed, or names a module that is disallowed.</exception>
    public static List<JaasEntry> FindAll(string key, string? text, SystemProperties properties, params string[] sections)
    {
        List<JaasEntry> entries = string.IsNullOrWhiteSpace(text) ? InFile(properties, sections) ?? [] : [JaasParser.ParseProperty(text, key)];
        foreach (JaasEntry entry in entries)
        {
            string? forbidding = properties.ListOf(Allowed) is { } allowed
                ? allowed.Contains(entry.Module) ? null : Allowed
                : properties.ListOf(Disallowed)?.Contains(entry.Module) == true ? Disallowed : null;
            if (forbidding is not null)
            {
                throw new SettingException($"{entry.Source} names {entry.Module}, which -D{forbidding} in KAFKA_OPTS disallows: change one of them.");
            }
        }

        return entries;
    }

    private static List<JaasEntry>? InFile(SystemProperties properties, string[] names)
    {
        // A second equals sign tells Java to read no other file.
        if (properties[FileProperty]?.TrimStart('=') is not { Length: > 0 } location)
        {
            return null;
        }

        string path = FileUrl.PathOf(location) ?? location;
        try
        {
            var sections = JaasParser.ParseFile(TextFile.Read(path), path, properties);
            return names.Select(name => sections.GetValueOrDefault(name)).FirstOrDefault(static section => section is not null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new SettingException($"The JAAS file {path} cannot be read ({e.Message.TrimEnd('.')}): correct -D{FileProperty} in KAFKA_OPTS.");
        }
    }
}
