using System.Text.RegularExpressions;
using Barnabas.Protocol.Configuration;
using Barnabas.Protocol.Java;

namespace Barnabas.Network.Security;

/// <summary>
/// Replaces <c>${provider:path:key}</c> and <c>${provider:key}</c> in values, with Kafka's providers for properties files, directories and environment variables
/// (KIP-297, KIP-993). A line break at the end of a secret is not a part of it. Immutable.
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
    public string Resolve(string key, string value) =>
        ErrorOfUndeclared(key, value) is { } error ? throw new SettingException(error) : ResolveDeclared(key, value);

    /// <summary>Like <see cref="Resolve"/>, but text that names no provider of <c>config.providers</c> stays as it is.</summary>
    public string ResolveDeclared(string key, string value) => value.Contains("${", StringComparison.Ordinal) ? ReplaceReferences(key, value) : value;

    /// <summary>
    /// Null unless the value has a variable that no provider replaces. Mapping rules name their groups in that way, and paths are
    /// checked where they are opened.
    /// </summary>
    public string? ErrorOfUndeclared(string key, string value) =>
        value.Contains("${", StringComparison.Ordinal) && !PropertyLine.IsPath(key) && !key.EndsWith(".rules", StringComparison.Ordinal) && HasUndeclared(value)
            ? $"{key} has a reference ${{...}} that nothing replaces: write it as ${{env:NAME}} or ${{file:PATH:KEY}}, and declare that "
                + $"provider with {Key} and {Key}.NAME.class."
            : null;

    private bool HasUndeclared(string value) =>
        AnyVariable().Matches(value).Any(variable => !variable.Groups["rest"].Success || !Split(textOf(Key)).Contains(variable.Groups["name"].Value));

    /// <summary>A separate method, so that a startup without references does not load the regular expression library.</summary>
    private string ReplaceReferences(string key, string value) => Reference().Replace(value, reference =>
    {
        string provider = reference.Groups["provider"].Value;
        try
        {
            if (!Split(textOf(Key)).Contains(provider))
            {
                return reference.Value;
            }

            string text = Read($"{Key}.{provider}", reference.Groups["path"].Value, reference.Groups["name"].Value).TrimEnd('\r', '\n');

            // Kafka inserts a secret as it is, so one that is already escaped for JAAS stays so.
            bool isInJaasQuotes = key.EndsWith("jaas.config", StringComparison.Ordinal) && value.AsSpan(0, reference.Index).EndsWith("=\"");
            return isInJaasQuotes && !EscapedForJaas().IsMatch(text) ? text.Replace(@"\", @"\\").Replace("\"", "\\\"") : text;
        }
        catch (SettingException e)
        {
            throw new SettingException($"{key} refers to {reference.Value}, but {e.Message}.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or FormatException)
        {
            throw new SettingException($"{key} refers to {reference.Value}, which cannot be read ({e.Message.TrimEnd('.')}): correct the reference or the file.");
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
            "FileConfigProvider" => TypedSettings.Parse(SmallFile.Read(Allowed(prefix, path)), name.Equals, isLiteral: true).GetValueOrDefault(name)
                ?? throw new SettingException($"{path} has no key {name}: add it"),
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

    [GeneratedRegex(@"\$\{(?<name>[A-Za-z_][\w.-]*)(?<rest>:[^}]*)?\}")]
    private static partial Regex AnyVariable();

    [GeneratedRegex("""\A(?:[^"\\]|\\["\\])*\z""")]
    private static partial Regex EscapedForJaas();
}
