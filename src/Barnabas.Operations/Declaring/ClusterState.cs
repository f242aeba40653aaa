using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using MetadataImage = Barnabas.Metadata.Images.MetadataImage;

namespace Barnabas.Operations.Declaring;

/// <summary>What a cluster has of the things that can be declared. Not changed once read.</summary>
internal sealed record ClusterState
{
    /// <summary>The topics that were asked for and exist.</summary>
    public Dictionary<string, TopicShape> Topics { get; init; } = [];

    /// <summary>The names of all topics that the caller may describe.</summary>
    public string[] TopicNames { get; init; } = [];

    /// <summary>The topics that were asked for, but that the caller may not describe. They may or may not exist.</summary>
    public HashSet<string> HiddenTopics { get; init; } = [];

    /// <summary>For topics that may be moving, the numbers of replicas that they can end with.</summary>
    public Dictionary<string, int[]> ReplicasAfterMoves { get; init; } = [];

    /// <summary>The cluster-wide settings. A value that the cluster hides is empty.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>By the subjects of <see cref="QuotaPlan"/>.</summary>
    public Dictionary<string, Dictionary<string, string>> Quotas { get; init; } = [];

    /// <summary>Null if the cluster has no authorizer.</summary>
    public HashSet<AclBinding>? Acls { get; init; } = [];

    public Dictionary<string, ScramCredential[]> Users { get; init; } = [];

    /// <summary>A node's own view, without ACLs and users.</summary>
    public static ClusterState Of(MetadataImage image) => new()
    {
        Topics = image.Topics.ById.Values.ToDictionary(static topic => topic.Name, topic => TopicShape.Of(image, topic)),
        Settings = image.Configurations.Of(Metadata.Images.ConfigResource.ClusterDefault),
        Quotas = image.ClientQuotas.Entities.ToDictionary(
            static entity => QuotaPlan.SubjectOf(entity.Key.Parts.Select(static part => (part.Key, part.Value))),
            static entity => QuotaPlan.AsText(entity.Value)),
    };

    /// <summary>Whether a topic's setting is the mark of a running copy or reassignment, which the cluster sets and removes.</summary>
    public static bool IsManaged(string key) => key is MirrorSetting.Key or Throttles.LeaderReplicas or Throttles.FollowerReplicas;

    /// <summary>Reads the topics that <paramref name="choose"/> returns for the names of all, and everything else.</summary>
    /// <exception cref="KafkaException">A part cannot be read. A plan without that part would be wrong.</exception>
    public static async Task<ClusterState> ReadAsync(
        IAdminClient admin, Func<string[], IEnumerable<string>> choose, CancellationToken cancellation)
    {
        var cluster = ConfigResource.AllBrokers;
        var settings = admin.DescribeConfigsAsync([cluster], null, cancellation);
        var quotas = admin.DescribeClientQuotasAsync(new QuotaFilter(), null, cancellation);
        var users = admin.DescribeUserScramCredentialsAsync(null, null, cancellation);
        var acls = ReadAclsAsync(admin, cancellation);
        var topics = new TopicReading(admin, cancellation).ReadAsync(choose);
        await Task.WhenAll(settings, quotas, users, acls, topics).ConfigureAwait(false);
        return (await topics.ConfigureAwait(false)) with
        {
            Settings = (await settings.ConfigureAwait(false))[cluster].Value.Entries
                .ToDictionary(static entry => entry.Key, static entry => entry.Value.Value ?? ""),
            Quotas = (await quotas.ConfigureAwait(false))
                .ToDictionary(static one => QuotaPlan.SubjectOf(one.Key.Parts()), static one => QuotaPlan.AsText(one.Value)),
            Users = (await users.ConfigureAwait(false)).EnsureSuccess()
                .ToDictionary(static user => user.Key, static user => user.Value.ToArray()),
            Acls = await acls.ConfigureAwait(false),
        };
    }

    public static async Task<HashSet<AclBinding>?> ReadAclsAsync(IAdminClient admin, CancellationToken cancellation)
    {
        try
        {
            return [.. await admin.DescribeAclsAsync(new AclFilter(), null, cancellation).ConfigureAwait(false)];
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.SecurityDisabled)
        {
            return null;
        }
    }

    /// <summary>Of a topic or of <see cref="SettingsPlan.Cluster"/>. Null if the topic does not exist.</summary>
    public IReadOnlyDictionary<string, string>? SettingsOf(string subject) =>
        subject == SettingsPlan.Cluster ? Settings : Topics.GetValueOrDefault(subject)?.Settings;

    /// <summary>Whether a topic can have this number of replicas once its partitions have moved.</summary>
    public bool MayEndWith(string topic, int replicas) => ReplicasAfterMoves.GetValueOrDefault(topic, []).Contains(replicas);

    public ScramMechanism[] MechanismsOf(string user) => [.. Users.GetValueOrDefault(user, []).Select(static one => one.Mechanism).Order()];
}
