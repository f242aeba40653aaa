using System.Globalization;
using Barnabas.Metadata.Features;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Features;

/// <summary>Converts feature levels to and from their text form in command lines and reports. Stateless.</summary>
internal static class FeatureLevels
{
    /// <inheritdoc cref="MetadataVersion.Default"/>
    public static MetadataVersion OfNewClusters => MetadataVersion.Default;

    /// <summary>Parses <c>group.version=1</c>.</summary>
    /// <exception cref="ToolException">The text does not have this form.</exception>
    public static (string Feature, short Level) Parse(string text)
    {
        int equals = text.IndexOf('=');
        if (equals < 0)
        {
            throw new ToolException($"Can't parse feature=level string {text}: equals sign not found.");
        }

        string level = text[(equals + 1)..].Trim();
        return short.TryParse(level, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out short number)
            ? (text[..equals].Trim(), number)
            : throw new ToolException($"Can't parse feature=level string {text}: unable to parse {level} as a short.");
    }

    /// <summary>The metadata.version with a name such as <c>4.0-IV3</c>, or that of a release such as <c>4.0</c>.</summary>
    /// <exception cref="ToolException">The version is unknown.</exception>
    public static MetadataVersion Release(string name) => MetadataVersion.FromName(name) is { } version && version.Level >= MetadataVersion.Minimum.Level
        ? version
        : throw new ToolException($"Unknown metadata.version '{name}'. Supported metadata.version are: {string.Join(", ", Known)}");

    /// <summary>The level in readable form: a metadata.version is shown by its name.</summary>
    public static string Text(string feature, short level) => feature == FeatureName.MetadataVersion && MetadataVersion.IsKnown(level)
        ? MetadataVersion.FromLevel(level).Name
        : level.ToString(CultureInfo.InvariantCulture);

    private static IEnumerable<string> Known =>
        Enumerable.Range(MetadataVersion.Minimum.Level, MetadataVersion.Latest.Level - MetadataVersion.Minimum.Level + 1).Select(static level => MetadataVersion.FromLevel((short)level).Name);
}
