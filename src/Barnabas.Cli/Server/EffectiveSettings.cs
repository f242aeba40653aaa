using Barnabas.Broker.Configuration;
using Barnabas.Tools.CommandLine;

namespace Barnabas.Cli.Server;

/// <summary>The settings with which a node runs, from its file, its container's variables and the command line. Not changed once read.</summary>
internal sealed class EffectiveSettings
{
    /// <summary>Names the file for <see cref="Write"/>. Only the image sets it, so that no other installation has its file replaced.</summary>
    public const string Variable = "BARNABAS_EFFECTIVE_SETTINGS";

    private const string Heading = "# Written at each start of the container, without secrets. Changes have no effect.";

    private readonly Dictionary<string, string> _properties;
    private readonly DataPlaces _places;

    /// <inheritdoc cref="ServerProperties.Read"/>
    public EffectiveSettings(string? file, IReadOnlyCollection<string> overrides, IReadOnlyDictionary<string, string>? environment, string root = "")
    {
        _properties = ServerProperties.Read(file, overrides, environment, root);
        Configuration = BrokerConfiguration.Parse(
            _properties, misspelling => environment is null ? misspelling.Error : ContainerEnvironment.Describe(misspelling, environment));
        MisspeltDirectories.Refuse(Configuration);
        _places = new DataPlaces(isContainer: environment is not null, root);
        Warnings = _places.Check(Configuration);
    }

    public BrokerConfiguration Configuration { get; }

    /// <summary>The warnings about the places of the node's data.</summary>
    public List<string> Warnings { get; }

    /// <summary>Whether <see cref="Write"/> has made a file. Such a file lacks the secrets, so no node starts from it.</summary>
    public static bool HasWritten(string path) => File.ReadLines(path).FirstOrDefault() == Heading;

    /// <summary>
    /// Writes the settings to a file, as Apache Kafka's image does, for tools that take <c>--config</c>. Leaves a file that the
    /// user has mounted as it is. Returns why the file was not written, or null.
    /// </summary>
    public string? Write(string path)
    {
        if (_places.IsOnVolume(path))
        {
            return $"{path} is mounted";
        }

        var shown = _properties
            .Where(static pair => ConfigTable.Broker.TryFindWithListenerPrefix(pair.Key, out var key) && !key.IsSensitive)
            .OrderBy(static pair => pair.Key, StringComparer.Ordinal);
        try
        {
            // The file of the image belongs to root, but every user may replace it.
            File.WriteAllText($"{path}.new", $"{Heading}\n{PropertiesText.Format(shown)}");
            File.Move($"{path}.new", path, overwrite: true);
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return failure.Message;
        }
    }
}
