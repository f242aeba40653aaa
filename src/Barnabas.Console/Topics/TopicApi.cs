using System.Collections.Immutable;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Settings;
using Barnabas.Operations.Surveys;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Messages;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Topics;

/// <summary>The API calls of the topic pages. Stateless.</summary>
internal static class TopicApi
{
    public static async Task<object> ListAsync(ApiCall call, TimeProvider time)
    {
        var survey = await call.SurveyAsync();
        Dictionary<string, TopicStorage> mirrored = [];
        string? error = TopicCopies.WithProgress(survey) is [_, ..] names
            ? await BrokerCalls.TryAsync(async () => mirrored = await StorageOfAsync(call, names))
            : null;
        TopicFacts[] copies = [.. mirrored.Where(static one => one.Value.IsCopy).Select(one => survey.Find(one.Key)).OfType<TopicFacts>()];
        return new Listing
        {
            Gaps = error is null ? survey.Gaps : [.. survey.Gaps, $"Which topics are copies is unknown. {error}"],
            Topics = survey.Topics,
            Copies = await TopicCopies.DescribeAsync(call, survey, copies, time),
        };
    }

    public static async Task<object> DescribeAsync(ApiCall call, TimeProvider time)
    {
        var survey = await call.SurveyAsync();
        var topic = survey.Find(call["topic"]) ?? throw await TopicBackup.MissingAsync(call);
        TopicStorage? storage = null;
        Dictionary<string, Rights> known = [];
        string? error = await BrokerCalls.TryAsync(async () =>
        {
            known = await call.Session.Brokers.Rights.OnTopicsAsync([topic.Name]);
            storage = (await StorageOfAsync(call, [topic.Name], known)).GetValueOrDefault(topic.Name);
        });
        Rights rights = known.GetValueOrDefault(topic.Name);
        var tiers = storage?.IsTiered == true ? await PartitionTiers.OfAsync(call.Session.Brokers, topic.Partitions) : null;
        var held = await new LogBoundsLookup(call.Admin, LogBoundsLookup.ShortTimeout, call.Aborted)
            .HeldAsync(await call.Session.Brokers.LogsAsync(topic.Partitions), time.GetUtcNow().ToUnixTimeMilliseconds());
        var readers =
            from reader in survey.Groups.All
            from read in reader.Lags ?? []
            where read.Topic == topic.Name
            select reader with { Lag = read.Lag, Reasons = read.Reasons };
        return new Fields
        {
            ["gaps"] = error is null ? survey.Gaps : [.. survey.Gaps, $"Whether the topic is compacted is unknown. {error}"],
            ["summary"] = topic,
            ["cleanupPolicy"] = storage?.CleanupPolicy,
            ["retention"] = storage?.Retention?.ToString(),
            ["copy"] = storage?.IsCopy == true ? (await TopicCopies.DescribeAsync(call, survey, [topic], time))[0] : null,
            ["isHeldByRestore"] = storage?.Mirror?.SourceCluster == MirrorSetting.Backup,
            ["retentionReminder"] = await ReminderAsync(call, topic.Name, storage),
            ["isProtected"] = call.Node is { } node && TopicRules.Of(node.Image).ProtectorOf(topic.Name) is not null,
            ["mayProduce"] = rights.Allow(AclOperation.Write),
            ["mayGrow"] = rights.Allow(AclOperation.Alter),
            ["mayConfigure"] = rights.Allow(AclOperation.AlterConfigs),
            ["mayReassign"] = survey.ClusterRights.Allow(AclOperation.Alter),
            ["mayEmpty"] = rights.Allow(AclOperation.Delete),

            // Delete on the cluster is enough too, but brokers do not report it. It implies Describe.
            ["mayDelete"] = rights.Allow(AclOperation.Delete) || survey.ClusterRights.Allow(AclOperation.Describe),
            ["partitions"] = topic.Partitions,
            ["tiers"] = tiers,
            ["transactions"] =
                from log in held
                orderby log.Key.Partition
                select new Fields
                {
                    ["partition"] = log.Key.Partition,
                    ["stable"] = log.Value.Stable,
                    ["ageMs"] = log.Value.Transaction?.Age?.TotalMilliseconds,
                    ["reason"] = log.Value.Hold,
                },
            ["groups"] = await call.Session.Ages.AddToAsync(readers, survey, topic.Name),
        };
    }

    /// <summary>The rules that apply to a topic. They are null if the user may not see the cluster's settings.</summary>
    public static async Task<object> RulesAsync(ApiCall call)
    {
        if (!(await call.SurveyAsync()).ClusterRights.Allow(AclOperation.DescribeConfigs))
        {
            return new Fields { ["rules"] = null };
        }

        var book = new RuleBook(call.Admin, call.Aborted);
        TopicRules rules = await book.ReadAsync();
        RuleFindings findings = await book.SurveyAsync(rules, call["topic"]);
        return new Fields
        {
            ["rules"] =
                from rule in rules.All
                where rule.AppliesTo(call["topic"])
                select new Fields
                {
                    ["name"] = rule.Name,
                    ["isProtecting"] = rule.Protects(call["topic"]),
                    ["demands"] = rule.Demands.Select(static demand => $"{demand.Key} must {demand.Allowed}").ToArray(),
                    ["breaches"] = findings.Breaches.Where(one => one.Breach.Rule == rule).Select(static one => $"{one.Breach}").ToArray(),
                },
        };
    }

    public static async Task CreateAsync(ApiCall call)
    {
        var wanted = await call.ReadAsync<Creation>();
        var topic = new NewTopic(call["topic"], wanted.Partitions, wanted.Replicas) { Configs = (wanted.Config ?? []).ToImmutableDictionary() };
        new SettingsChange(ConfigResource.Topic(topic.Name), [.. topic.Configs!]).Check();
        (await call.Admin.CreateTopicsAsync([topic], null, call.Aborted))[topic.Name].EnsureSuccess();
    }

    public static async Task GrowAsync(ApiCall call)
    {
        Dictionary<string, NewPartitions> growth = new() { [call["topic"]] = new(await call.ReadAsync<int>()) };
        (await call.Admin.CreatePartitionsAsync(growth, null, call.Aborted)).EnsureSuccess();
    }

    /// <summary>A call of its own, because the list of topics should neither wait for it nor repeat it with each refresh.</summary>
    public static async Task<object> ListCompactedAsync(ApiCall call) =>
        from storage in await StorageOfAsync(call, (await call.SurveyAsync()).Topics.Select(static topic => topic.Name))
        where storage.Value.CleanupPolicy.Contains("compact")
        select storage.Key;

    /// <summary>Only a topic that overrides a limit, and has none, costs a request. If that fails, the page's next refresh tries again.</summary>
    private static async Task<Fields?> ReminderAsync(ApiCall call, string topic, TopicStorage? storage)
    {
        if (storage is not { IsCopy: false, OverridesLimit: true } || !RetentionReminder.MayApplyTo(storage.Retention))
        {
            return null;
        }

        var resource = ConfigResource.Topic(topic);
        var options = RetentionReminder.Options with { Timeout = LogBoundsLookup.ShortTimeout };
        var settings = (await call.Admin.DescribeConfigsAsync([resource], options, call.Aborted))[resource];
        return settings.IsSuccess && RetentionReminder.Of(topic, settings.Value) is { } reminder
            ? new Fields { ["text"] = reminder.Text, ["command"] = reminder.Command }
            : null;
    }

    /// <summary>Leaves out the topics whose configuration the user may not see.</summary>
    private static async Task<Dictionary<string, TopicStorage>> StorageOfAsync(
        ApiCall call, IEnumerable<string> topics, Dictionary<string, Rights>? rights = null)
    {
        rights ??= await call.Session.Brokers.Rights.OnTopicsAsync(topics);
        var visible = topics.Where(topic => rights.GetValueOrDefault(topic).Allow(AclOperation.DescribeConfigs));
        Dictionary<string, TopicStorage> found = [];
        int broker = await call.Session.Brokers.NearestAsync();
        foreach (string[] chunk in visible.Chunk(BrokerCalls.ItemsPerRequest))
        {
            var request = new DescribeConfigsRequest();
            foreach (string topic in chunk)
            {
                request.Resources.Add(new() { ResourceType = (sbyte)ConfigResourceType.Topic, ResourceName = topic, ConfigurationKeys = [.. Retention.Keys, MirrorSetting.Key] });
            }

            foreach (var result in (await call.Session.Brokers.SendAsync(broker, request)).Results)
            {
                string? ValueOf(string key) => result.Configs.Find(config => config.Name == key)?.Value;
                if (ValueOf(Retention.Policy) is { } policy)
                {
                    found[result.ResourceName] = new TopicStorage(
                        policy.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
                        bool.TryParse(ValueOf(Retention.Tiering), out bool isTiered) && isTiered,
                        MirrorSetting.Parse(ValueOf(MirrorSetting.Key)),
                        ValueOf(Retention.Time) is null ? null : Retention.Of(ValueOf))
                    {
                        OverridesLimit = result.Configs.Exists(static config =>
                            config is { Name: Retention.Time or Retention.Size, ConfigSource: (sbyte)ConfigSource.DynamicTopic }),
                    };
                }
            }
        }

        return found;
    }

    internal sealed class Listing
    {
        public string[] Gaps { get; set; } = [];

        public IEnumerable<TopicFacts> Topics { get; set; } = [];

        public List<Fields> Copies { get; set; } = [];
    }

    /// <summary>How a topic keeps its records.</summary>
    private sealed record TopicStorage(string[] CleanupPolicy, bool IsTiered, MirrorSetting? Mirror, Retention? Retention)
    {
        public bool IsCopy => Mirror is not null;

        public bool OverridesLimit { get; init; }
    }

    internal sealed record Creation(int? Partitions = null, short? Replicas = null, Dictionary<string, string>? Config = null);
}
