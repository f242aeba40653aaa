using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Errors;
using MetadataImage = Barnabas.Metadata.Images.MetadataImage;

namespace Barnabas.Operations.Declaring;

/// <summary>What a cluster has of the things that can be declared. Not changed once read.</summary>
internal sealed record ClusterState
{
    private const int TopicsPerRequest = 500;

    public Dictionary<string, TopicShape> Topics { get; init; } = [];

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

    /// <summary>Reads the topics that <paramref name="includes"/> selects, and everything else.</summary>
    /// <exception cref="KafkaException">A part cannot be read. A plan without that part would be wrong.</exception>
    public static async Task<ClusterState> ReadAsync(IAdminClient admin, Func<string, bool> includes, CancellationToken cancellation)
    {
        var cluster = ConfigResource.AllBrokers;
        var settings = (await admin.DescribeConfigsAsync([cluster], null, cancellation).ConfigureAwait(false))[cluster].Value;
        var quotas = await admin.DescribeClientQuotasAsync(new QuotaFilter(), null, cancellation).ConfigureAwait(false);
        var users = await admin.DescribeUserScramCredentialsAsync(null, null, cancellation).ConfigureAwait(false);
        var listed = await admin.ListTopicsAsync(null, cancellation).ConfigureAwait(false);
        var topics = await Task.WhenAll(listed.Select(static topic => topic.Name).Where(includes).Chunk(TopicsPerRequest)
            .Select(names => ReadTopicsAsync(admin, names, cancellation))).ConfigureAwait(false);
        return new ClusterState
        {
            Topics = topics.SelectMany(static some => some).ToDictionary(static topic => topic.Name),
            Settings = settings.Entries.ToDictionary(static entry => entry.Key, static entry => entry.Value.Value ?? ""),
            Quotas = quotas.ToDictionary(static one => QuotaPlan.SubjectOf(one.Key.Parts()), static one => QuotaPlan.AsText(one.Value)),
            Users = users.EnsureSuccess().ToDictionary(static user => user.Key, static user => user.Value.ToArray()),
            Acls = await ReadAclsAsync(admin, cancellation).ConfigureAwait(false),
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

    public ScramMechanism[] MechanismsOf(string user) => [.. Users.GetValueOrDefault(user, []).Select(static one => one.Mechanism).Order()];

    private static async Task<TopicShape[]> ReadTopicsAsync(IAdminClient admin, string[] names, CancellationToken cancellation)
    {
        var topics = await admin.DescribeTopicsAsync(names, null, cancellation).ConfigureAwait(false);
        var configs = await admin.DescribeConfigsAsync(names.Select(ConfigResource.Topic), null, cancellation).ConfigureAwait(false);
        return
        [
            .. from name in names
               let config = configs[ConfigResource.Topic(name)]
               where (topics[name].Error ?? config.Error)?.Code != ErrorCode.UnknownTopicOrPartition
               let partitions = topics[name].Value.Partitions
               let own = config.Value.Entries.Values.Where(static entry => entry is { Source: ConfigSource.DynamicTopic, Value: not null })
               select new TopicShape(
                   name,
                   partitions.Length,
                   partitions.Min(static partition => partition.Replicas.Length),
                   own.ToDictionary(static entry => entry.Name, static entry => entry.Value!))
               {
                   Defaults = key => config.Value.Find(key) is { Source: not ConfigSource.DynamicTopic } entry ? entry.Value : null,
               },
        ];
    }
}
