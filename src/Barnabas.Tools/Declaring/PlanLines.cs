using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Declaring;

namespace Barnabas.Tools.Declaring;

/// <summary>One line of a plan. <c>Key</c> names the setting that changes, if any.</summary>
internal sealed record PlannedChange(string Action, Subject Subject, string Detail = "", string Key = "")
{
    public const string Add = "add", Change = "change", Remove = "remove";

    /// <summary>Something has left the files, and stays in the cluster.</summary>
    public const string Keep = "keep";

    /// <summary>A difference that no run can remove.</summary>
    public const string Differ = "differ";
}

/// <summary>Lists every difference between the files and the cluster, in the order in which a run removes them. Pure.</summary>
internal sealed class PlanLines(FilePlan planned)
{
    private const string ByHand = "(added by hand)";

    private readonly ClusterPlan _plan = planned.Plan;
    private readonly ClusterState _state = planned.State;

    public List<PlannedChange> ToList() =>
    [
        .. _plan.Rules.Select(rule => Setting(Subject.Rule(rule.Key), rule, _state.Settings.GetValueOrDefault(rule.Key), label: "")),
        .. _plan.TopicSettings.SelectMany(topic => topic.Value.Select(change => TopicSetting(topic.Key, change))),
        .. _plan.NewTopics.Select(Creation),
        .. _plan.GrownTopics.Select(Growth),
        .. _plan.NewAcls.Select(static acl => new PlannedChange(PlannedChange.Add, Subject.Acl(acl))),
        .. _plan.Quotas.Changes.SelectMany(entity => entity.Value.Select(change => Limit(entity.Key, change))),
        .. _plan.NewCredentials.Select(Credential),
        .. _plan.DeletedTopics.Select(static name => new PlannedChange(PlannedChange.Remove, Subject.Topic(name))),
        .. _plan.WithdrawnCredentials.Select(static one =>
            new PlannedChange(PlannedChange.Remove, Subject.User(one.Name), DeclaredUser.NameOf(one.Mechanism))),
        .. _plan.WithdrawnAcls.Select(Subject.Acl).Select(acl => new PlannedChange(PlannedChange.Remove, acl, planned.IsByHand(acl) ? ByHand : "")),
        .. planned.ReleasedTopics.Select(static name => new PlannedChange(PlannedChange.Keep, Subject.Topic(name), "is no longer declared, and stays")),
        .. planned.ReleasedUsers.Select(static name =>
            new PlannedChange(PlannedChange.Keep, Subject.User(name), "is no longer declared, and stays, because the nodes log in as that user")),
        .. ShapeMismatch.In(planned).Select(static one => new PlannedChange(PlannedChange.Differ, one.Topic, one.Detail)),
    ];

    private static PlannedChange Creation(NewTopic topic)
    {
        List<string> terms = [];
        if (topic.Partitions is { } partitions)
        {
            terms.Add($"partitions={partitions}");
        }

        if (topic.ReplicationFactor is { } replicas)
        {
            terms.Add($"replicas={replicas}");
        }

        terms.AddRange(topic.Configs.OrderBy(static pair => pair.Key, StringComparer.Ordinal).Select(static pair => $"{pair.Key}={pair.Value}"));
        if (topic.Configs.ContainsKey(Retention.Time))
        {
            terms.Add($"({Retention.Of(key => topic.Configs.GetValueOrDefault(key))})");
        }

        return new PlannedChange(PlannedChange.Add, Subject.Topic(topic.Name), string.Join(' ', terms));
    }

    private PlannedChange Growth(NewTopic topic) =>
        new(PlannedChange.Change, Subject.Topic(topic.Name), $"partitions: {_state.Topics[topic.Name].Partitions} -> {topic.Partitions}");

    private PlannedChange TopicSetting(string topic, KeyValuePair<string, string?> change) =>
        Setting(Subject.Topic(topic), change, _state.Topics[topic].ValueOf(change.Key), $"{change.Key}: ") with { Action = PlannedChange.Change };

    private PlannedChange Limit(string entity, KeyValuePair<string, string?> change) =>
        Setting(Subject.Quota(entity), change, _plan.Quotas.ValueOf(entity, change.Key), $"{change.Key}: ");

    private PlannedChange Setting(Subject subject, KeyValuePair<string, string?> change, string? before, string label)
    {
        var (key, after) = change;
        if (after is null)
        {
            string origin = planned.IsByHand(subject, key) ? $" {ByHand}" : "";
            return new PlannedChange(PlannedChange.Remove, subject, $"{label}{before} -> default{origin}", key);
        }

        return before is null
            ? new PlannedChange(PlannedChange.Add, subject, label + after, key)
            : new PlannedChange(PlannedChange.Change, subject, $"{label}{before} -> {after}", key);
    }

    private PlannedChange Credential(NewCredential credential)
    {
        var stored = Array.Find(_state.Users.GetValueOrDefault(credential.Name, []), one => one.Mechanism == credential.Mechanism);
        string password = credential.User.HasPassword ? "the file's password" : "a random password, because the file has none";
        string detail = $"{DeclaredUser.NameOf(credential.Mechanism)}: {password}";
        if (stored is not null && stored.Iterations != credential.Iterations)
        {
            detail += $"; iterations: {stored.Iterations} -> {credential.Iterations}";
        }

        return new PlannedChange(stored is null ? PlannedChange.Add : PlannedChange.Change, Subject.User(credential.Name), detail);
    }
}
