using System.IO.Compression;
using System.Text.Json;
using Barnabas.Client.Administration.Security;
using Barnabas.Operations.Declaring;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// What the nodes have made of a release's declarations, so that they can take it back. It is kept in cluster-wide settings,
/// which can be written while the partitions' disks are full. Not changed once made.
/// </summary>
internal sealed record AppliedDeclarations
{
    private const string KeyPrefix = "barnabas.kubernetes.declared.";

    /// <summary>A setting's value may have 32,767 bytes.</summary>
    private const int PartLength = 30_000;

    /// <summary>The <see cref="Release.HashOf">hash</see> of the release; null while it is being applied.</summary>
    public string? Hash { get; set; }

    /// <summary>Whether some pods had yet to restart with that release.</summary>
    public bool IsRollingOut { get; set; }

    /// <summary>
    /// The default cleanup policy for which the retention settings are meant, or <see cref="RolloutRetention.MixedPolicies"/>.
    /// Null if release 0.5.0 or an earlier one has applied them.
    /// </summary>
    public string? DefaultPolicy { get; set; }

    public OwnedSetting[] Settings { get; set; } = [];

    public OwnedSetting[] Quotas { get; set; } = [];

    /// <summary>Those that did not exist before they were declared.</summary>
    public AclBinding[] Acls { get; set; } = [];

    /// <summary>The declarations that the cluster has refused, and why.</summary>
    public string[] Mistakes { get; set; } = [];

    /// <summary>The topics that <see cref="Mistakes"/> is about. Null if release 0.6.0 or an earlier one has written the record.</summary>
    public string[]? RefusedTopics { get; set; }

    public static bool IsIn(IReadOnlyDictionary<string, string> clusterSettings) => PartsIn(clusterSettings).Any();

    /// <exception cref="InvalidDataException">Somebody has changed the settings that hold it.</exception>
    public static AppliedDeclarations Read(IReadOnlyDictionary<string, string> clusterSettings)
    {
        string text = string.Concat(PartsIn(clusterSettings).Select(key => clusterSettings[key]));
        if (text.Length == 0)
        {
            return new AppliedDeclarations();
        }

        try
        {
            using var json = new GZipStream(new MemoryStream(Convert.FromBase64String(text)), CompressionMode.Decompress);
            return JsonSerializer.Deserialize(json, Release.Json.Default.AppliedDeclarations) ?? throw new JsonException("It is null.");
        }
        catch (Exception failure) when (failure is FormatException or JsonException or InvalidDataException)
        {
            throw new InvalidDataException(
                $"The cluster-wide settings {KeyPrefix}* are damaged. Delete those settings. Existing topics, users, "
                    + "ACLs and quotas are not affected.", failure);
        }
    }

    /// <summary>In a record of an earlier release, any mistake may be about the topic, so the topic keeps its records.</summary>
    public bool MayHaveRefused(string topic) => RefusedTopics?.Contains(topic) ?? Mistakes.Length > 0;

    /// <summary>The changes of the cluster-wide settings that store this. Null deletes a key.</summary>
    public Dictionary<string, string?> ToChanges(IReadOnlyDictionary<string, string> clusterSettings)
    {
        using var bytes = new MemoryStream();
        using (var json = new GZipStream(bytes, CompressionLevel.Optimal, leaveOpen: true))
        {
            JsonSerializer.Serialize(json, this, Release.Json.Default.AppliedDeclarations);
        }

        Dictionary<string, string?> changes = PartsIn(clusterSettings).ToDictionary(static key => key, static _ => (string?)null);
        foreach (var (index, part) in Convert.ToBase64String(bytes.ToArray()).Chunk(PartLength).Index())
        {
            changes[$"{KeyPrefix}{index:D3}"] = new string(part);
        }

        return changes;
    }

    private static IEnumerable<string> PartsIn(IReadOnlyDictionary<string, string> clusterSettings) =>
        clusterSettings.Keys.Where(static key => key.StartsWith(KeyPrefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal);
}
