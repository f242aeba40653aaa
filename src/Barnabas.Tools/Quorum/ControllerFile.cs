using System.Globalization;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Quorum;

/// <summary>The information about a controller from its configuration file and its formatted metadata directory. Immutable.</summary>
/// <param name="NodeId"><c>node.id</c></param>
/// <param name="DirectoryId">The id of the metadata directory.</param>
/// <param name="Endpoints">Its controller listeners, as other nodes reach them.</param>
internal sealed record ControllerFile(int NodeId, Guid DirectoryId, IReadOnlyList<QuorumEndpoint> Endpoints)
{
    private const string Question = "Is this a valid controller configuration file?";
    private const string NodeIdKey = "node.id";
    private const string RolesKey = "process.roles";
    private const string MetadataDirectoryKey = "metadata.log.dir";
    private const string DirectoriesKey = "log.dirs";
    private const string ListenerNamesKey = "controller.listener.names";

    /// <exception cref="ToolException">The file does not belong to a controller, or its directory is not formatted.</exception>
    public static ControllerFile Load(Dictionary<string, string> properties)
    {
        int nodeId = NodeIdOf(properties);
        return new(nodeId, DirectoryIdOf(MetadataDirectoryOf(properties)), EndpointsOf(properties));
    }

    private static int NodeIdOf(Dictionary<string, string> properties)
    {
        if (!properties.TryGetValue(NodeIdKey, out string? text))
        {
            throw new ToolException($"{NodeIdKey} not found in configuration file. {Question}");
        }

        if (!int.TryParse(text.Trim(), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int id) || id < 0)
        {
            throw new ToolException($"{NodeIdKey} was {(id < 0 ? "negative" : $"'{text}'")} in configuration file. {Question}");
        }

        return properties.GetValueOrDefault(RolesKey, "").Contains("controller", StringComparison.Ordinal)
            ? id
            : throw new ToolException($"{RolesKey} did not contain 'controller' in configuration file. {Question}");
    }

    private static string MetadataDirectoryOf(Dictionary<string, string> properties) =>
        properties.TryGetValue(MetadataDirectoryKey, out string? own) ? own.Trim()
        : properties.TryGetValue(DirectoriesKey, out string? all) ? all.Trim().Split(',')[0].Trim()
        : throw new ToolException($"Neither {MetadataDirectoryKey} nor {DirectoriesKey} were found. {Question}");

    private static Guid DirectoryIdOf(string directory)
    {
        string file = Path.Combine(directory, "meta.properties");
        if (!File.Exists(file))
        {
            throw new ToolException($"Unable to read meta.properties from {directory}");
        }

        return PropertiesText.Load(file, file).TryGetValue("directory.id", out string? text) && KafkaUuid.TryParse(text, out Guid id)
            ? id
            : throw new ToolException($"No directory id found in {directory}");
    }

    private static QuorumEndpoint[] EndpointsOf(Dictionary<string, string> properties)
    {
        Dictionary<string, QuorumEndpoint> listeners = new(StringComparer.Ordinal);
        foreach (string text in Entries(properties, "listeners").Concat(Entries(properties, "advertised.listeners")))
        {
            var endpoint = EndpointOf(text);
            listeners[endpoint.Listener] = endpoint;
        }

        if (!properties.ContainsKey(ListenerNamesKey))
        {
            throw new ToolException($"{ListenerNamesKey} was not found. {Question}");
        }

        return
        [
            .. Entries(properties, ListenerNamesKey).Select(static name => name.ToUpperInvariant()).Select(name => listeners.TryGetValue(name, out var endpoint)
                ? endpoint
                : throw new ToolException($"Cannot find information about controller listener name: {name}")),
        ];
    }

    private static string[] Entries(Dictionary<string, string> properties, string key) =>
        properties.GetValueOrDefault(key, "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

    /// <summary>Parses <c>NAME://host:port</c>. An empty host means this machine.</summary>
    private static QuorumEndpoint EndpointOf(string text)
    {
        int scheme = text.IndexOf("://", StringComparison.Ordinal);
        int colon = text.LastIndexOf(':');
        if (scheme <= 0 || colon <= scheme || !ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port))
        {
            throw new ToolException($"The listener '{text}' is not NAME://host:port. {Question}");
        }

        string host = text[(scheme + 3)..colon].Trim('[', ']');
        return new(text[..scheme].ToUpperInvariant(), host.Length == 0 ? "localhost" : host, port);
    }
}
