using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Protocol.Configuration;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary>
/// The replicas and settings of a topic that <c>rejoin</c> recreates. They stay in a file while the topic is deleted, so that
/// a repeated command still knows them. Immutable.
/// </summary>
/// <param name="Id">The id of the deleted topic.</param>
/// <param name="Replicas">By partition.</param>
/// <param name="Own">The settings of the topic itself.</param>
/// <param name="Effective">Those and the brokers' defaults.</param>
internal sealed record TopicDefinition(
    Guid Id, IReadOnlyList<int[]> Replicas, IReadOnlyDictionary<string, string> Own, IReadOnlyDictionary<string, string> Effective)
{
    /// <summary>The cluster's id keeps the files of two clusters apart. Null if there is no file.</summary>
    public static TopicDefinition? Load(string path, string cluster)
    {
        try
        {
            if (!File.Exists(path))
            {
                return null;
            }

            using var document = JsonDocument.Parse(TextFile.Read(path));
            JsonElement root = document.RootElement;
            int[][] replicas = [.. root.GetProperty("replicas").EnumerateArray().Select(
                static brokers => brokers.EnumerateArray().Select(static broker => broker.GetInt32()).ToArray())];
            return root.GetProperty("cluster").GetString() == cluster
                ? new TopicDefinition(root.GetProperty("id").GetGuid(), replicas, Settings("own"), Settings("effective"))
                : throw new ToolException($"{path} belongs to an interrupted rejoin of another cluster: use another directory for --save.");

            Dictionary<string, string> Settings(string name) =>
                root.GetProperty(name).EnumerateObject().ToDictionary(static one => one.Name, static one => $"{one.Value}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException or KeyNotFoundException
            or InvalidOperationException or FormatException or ArgumentException)
        {
            throw new ToolException($"Cannot read the topic definition {path}: {e.Message} If the topic still exists, delete the file.", e);
        }
    }

    public static string PathOf(string directory, string topic) => Path.Combine(directory, $"{topic}.topic");

    public void Save(string path, string cluster, Action<FileStream> sync) => LostRecords.Guarded(path, () =>
    {
        var json = new JsonObject
        {
            ["cluster"] = cluster,
            ["id"] = $"{Id}",
            ["replicas"] = new JsonArray([.. Replicas.Select(static brokers => new JsonArray([.. brokers.Select(static id => (JsonNode)id)]))]),
            ["own"] = ObjectOf(Own),
            ["effective"] = ObjectOf(Effective),
        };
        using var file = new FileStream(path, FileMode.Create, FileAccess.Write, FileShare.Read, bufferSize: 0);
        file.Write(System.Text.Encoding.UTF8.GetBytes(json.ToJsonString()));
        sync(file);
    });

    private static JsonObject ObjectOf(IReadOnlyDictionary<string, string> settings) =>
        new(settings.Select(static pair => KeyValuePair.Create(pair.Key, (JsonNode?)pair.Value)));
}
