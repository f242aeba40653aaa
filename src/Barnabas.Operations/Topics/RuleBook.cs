using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Settings;
using Barnabas.Protocol.Errors;

namespace Barnabas.Operations.Topics;

/// <summary>Reads and changes a cluster's rules for topics, and finds the topics that do not comply. Immutable.</summary>
internal sealed class RuleBook(IAdminClient admin, CancellationToken cancellation)
{
    private const int TopicsPerRequest = 500;

    private static readonly ConfigResource Cluster = ConfigResource.AllBrokers;

    /// <exception cref="OperationException">The broker does not know rules, and hides them.</exception>
    public async Task<TopicRules> ReadAsync()
    {
        var stored = await StoredAsync().ConfigureAwait(false);
        return TopicRules.In(stored.Select(static entry => KeyValuePair.Create(entry.Name, entry.Value ?? throw Unsupported())));
    }

    /// <summary>Has the cluster check a rule without storing it.</summary>
    /// <exception cref="OperationException">The cluster would store any text, and ignore it.</exception>
    public async Task ValidateAsync(TopicRule rule)
    {
        (await TryAsync(rule.Name, rule.Text).ConfigureAwait(false)).EnsureSuccess();

        // Apache Kafka accepts every unknown setting, even an empty rule.
        if ((await TryAsync(rule.Name, "").ConfigureAwait(false)).IsSuccess)
        {
            throw Unsupported();
        }
    }

    public Task StoreAsync(string name, string text) => ChangeAsync(name, text);

    /// <summary>Returns the rule's text, or null if the broker hides it.</summary>
    /// <exception cref="OperationException">There is no such rule.</exception>
    public async Task<string?> DeleteAsync(string name)
    {
        ConfigEntry stored = (await StoredAsync().ConfigureAwait(false)).FirstOrDefault(entry => entry.Name == TopicRule.KeyPrefix + name)
            ?? throw new OperationException($"There is no rule '{name}'. See barnabas rules list.");
        await ChangeAsync(name, null).ConfigureAwait(false);
        return stored.Value;
    }

    /// <summary>Judges the topics that the user may describe. Those whose settings are hidden are listed as unchecked.</summary>
    /// <param name="rules">The rules, which need not be stored.</param>
    /// <param name="only">One topic, or null for all.</param>
    public async Task<RuleFindings> SurveyAsync(TopicRules rules, string? only = null)
    {
        var findings = new RuleFindings([], []);
        IEnumerable<string> names = only is null
            ? (await admin.ListTopicsAsync(null, cancellation).ConfigureAwait(false)).Select(static topic => topic.Name)
            : [only];
        var covered = names.Where(name => rules.All.Any(rule => rule.Demands.Count > 0 && rule.AppliesTo(name)));
        foreach (string[] chunk in covered.Order(StringComparer.Ordinal).Chunk(TopicsPerRequest))
        {
            var topics = await admin.DescribeTopicsAsync(chunk, null, cancellation).ConfigureAwait(false);
            var configs = await admin.DescribeConfigsAsync(chunk.Select(ConfigResource.Topic), null, cancellation).ConfigureAwait(false);
            foreach (string name in chunk.Where(name => topics[name].Error?.Code != ErrorCode.UnknownTopicOrPartition))
            {
                var settings = configs[ConfigResource.Topic(name)];
                if (!topics[name].IsSuccess || !settings.IsSuccess)
                {
                    findings.Unchecked.Add(name);
                    continue;
                }

                var partitions = topics[name].Value.Partitions;
                var values = settings.Value.Entries.Values.Where(static entry => entry.Value is not null)
                    .ToDictionary(static entry => entry.Name, static entry => entry.Value!);
                var breaches = partitions.Select(static partition => partition.Replicas.Length).Distinct()
                    .SelectMany(replicas => rules.BreachesOf(new TopicShape(name, partitions.Length, replicas, values)));
                findings.Breaches.AddRange(breaches.Distinct().Select(breach => (name, breach)));
            }
        }

        return findings;
    }

    private static OperationException Unsupported() =>
        new("The cluster would ignore rules, because a broker runs Apache Kafka or an earlier release. Upgrade all nodes first.");

    private static SettingsChange ChangeOf(string name, string? text) =>
        new(Cluster, [KeyValuePair.Create(TopicRule.KeyPrefix + name, text)]);

    private async Task<IEnumerable<ConfigEntry>> StoredAsync()
    {
        var settings = (await admin.DescribeConfigsAsync([Cluster], null, cancellation).ConfigureAwait(false))[Cluster].EnsureSuccess();
        return settings.Entries.Values.Where(static entry => TopicRule.IsKey(entry.Name));
    }

    private Task ChangeAsync(string name, string? text) => ChangeOf(name, text).ApplyAsync(admin, cancellation);

    private Task<Outcome<Done>> TryAsync(string name, string text) => ChangeOf(name, text).ValidateAsync(admin, cancellation);
}

/// <summary>The result of <see cref="RuleBook.SurveyAsync"/>, sorted by topic.</summary>
internal sealed record RuleFindings(List<(string Topic, Breach Breach)> Breaches, List<string> Unchecked);
