using System.Text.RegularExpressions;
using Barnabas.Protocol.Configuration;
using Barnabas.Protocol.Java;

namespace Barnabas.Network.Security;

/// <summary>
/// Replaces <c>${provider:path:key}</c> and <c>${provider:key}</c> in values, with Kafka's providers for properties files, directories and environment variables
/// (KIP-297, KIP-993). Text that names no provider of <c>config.providers</c> stays as it is. Immutable.
/// </summary>
/// <param name="textOf">Returns the value of <c>config.providers</c> and the keys below it.</param>
internal sealed partial class ConfigProviders(Func<string, string?> textOf)
{
    public const string Key = "config.providers";

    private const string AllowedClasses = "org.apache.kafka.automatic.config.providers";

    /// <summary>Whether a key declares or configures providers.</summary>
    public static bool Owns(string key) => key == Key || key.StartsWith(Key + ".", StringComparison.Ordinal);

    /// <summary>Returns the value of a key with its references replaced.</summary>
    /// <exception cref="SettingException">
    /// A reference cannot be resolved. Kafka would keep its text, which then becomes a password that anybody can guess.
    /// </exception>
    public string Resolve(string key, string value) => value.Contains("${", StringComparison.Ordinal) ? ReplaceReferences(key, value) : value;

    /// <summary>A separate method, so that a startup without references does not load the regular expression library.</summary>
    private string ReplaceReferences(string key, string value) => Reference().Replace(value, reference =>
    {
        string provider = reference.Groups["provider"].Value;
        try
        {
            return Split(textOf(Key)).Contains(provider) ? Read($"{Key}.{provider}", reference.Groups["path"].Value, reference.Groups["name"].Value) : reference.Value;
        }
        catch (SettingException e)
        {
            throw new SettingException($"{key} refers to {reference.Value}, but {e.Message}.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or FormatException)
        {
            // The message of a FormatException may quote the file.
            throw new SettingException($"{key} refers to {reference.Value}, which cannot be read ({(e is FormatException ? "the file is malformed" : e.Message.TrimEnd('.'))}): correct the reference or the file.");
        }
    });

    private static string[] Split(string? list) => (list ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private string Read(string prefix, string path, string name)
    {
        string type = textOf($"{prefix}.class")?.Trim() ?? "";
        if (JavaOptions.OfProcess().TryGetValue(AllowedClasses, out string? allowed) && !Split(allowed).Contains(type))
        {
            throw new SettingException($"-D{AllowedClasses} in KAFKA_OPTS does not list {type}: add it there");
        }

        return type[(type.LastIndexOf('.') + 1)..] switch
        {
            "FileConfigProvider" => JavaProperties.Parse(SmallFile.Read(Allowed(prefix, path))).GetValueOrDefault(name) ?? throw new SettingException($"{path} has no key {name}: add it"),
            "DirectoryConfigProvider" => TextFile.Decode(SmallFile.Read(Allowed(prefix, Path.Join(path, name)))),
            "EnvVarConfigProvider" => Variable(prefix, name),
            _ => throw new SettingException($"{prefix}.class is '{type}': set it to FileConfigProvider, DirectoryConfigProvider or EnvVarConfigProvider of org.apache.kafka.common.config.provider"),
        };
    }

    private string Allowed(string prefix, string path)
    {
        string key = $"{prefix}.param.allowed.paths";
        string[] roots = Split(textOf(key));
        return roots.Length == 0 || roots.Any(root => Closed(path).StartsWith(Closed(root), StringComparison.Ordinal))
            ? Path.GetFullPath(path)
            : throw new SettingException($"{path} is outside {key}: add it there");

        static string Closed(string path) => Path.GetFullPath(path).TrimEnd(Path.DirectorySeparatorChar) + Path.DirectorySeparatorChar;
    }

    private string Variable(string prefix, string name)
    {
        string key = $"{prefix}.param.allowlist.pattern";
        return textOf(key) is { } pattern && !Matches(key, pattern, name)
            ? throw new SettingException($"{key} does not match {name}: widen the pattern")
            : Environment.GetEnvironmentVariable(name) ?? throw new SettingException($"there is no environment variable {name}: set it");
    }

    private static bool Matches(string key, string pattern, string name)
    {
        try
        {
            return new JavaPattern(JavaText.Trim(pattern)).Matches(name);
        }
        catch (Exception e) when (e is FormatException or JavaMatchException)
        {
            throw new SettingException($"{key} must be rewritten: {e.Message}");
        }
    }

    /// <summary>The path ends at its first colon, unless that follows the letter of a Windows drive.</summary>
    [GeneratedRegex(@"\$\{(?<provider>[^${}:]*):(?:(?<path>(?:[A-Za-z]:[\\/])?[^}:]*):)?(?<name>[^}]*)\}")]
    private static partial Regex Reference();
}
