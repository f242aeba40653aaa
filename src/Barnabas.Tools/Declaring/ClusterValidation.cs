using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Rules;
using Barnabas.Operations;
using Barnabas.Operations.Declaring;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary>Lets the cluster validate a plan's rules, topics and quotas, and judges by the rules where the cluster cannot. Used once.</summary>
/// <param name="run">The run.</param>
/// <param name="admin">The caller's client.</param>
/// <param name="planned">The plan.</param>
/// <param name="refuse">Is told of each mistake.</param>
internal sealed class ClusterValidation(Invocation run, AdminClient admin, FilePlan planned, Action<Subject, string> refuse)
{
    private const string MinInSync = "min.insync.replicas";

    private readonly ClusterPlan _plan = planned.Plan;
    private readonly ClusterState _state = planned.State;
    private readonly bool _changesRules = planned.Plan.Rules.Any();

    /// <summary>Whether the caller needs no right to make the changes.</summary>
    public bool IsDryRun { get; init; }

    /// <summary>The changes that a dry run could not have validated, because validating needs the right to make them.</summary>
    public HashSet<Subject> Unvalidated { get; } = [];

    public async Task RunAsync()
    {
        var steps = new PlanSteps(admin, _plan, Note, run.Cancellation) { Options = new AlterationOptions { ValidateOnly = true } };
        if (await steps.ChangeRulesAsync().ConfigureAwait(false))
        {
            await RequireRulesAsync().ConfigureAwait(false);
        }

        await steps.ChangeTopicSettingsAsync().ConfigureAwait(false);
        await steps.CreateTopicsAsync().ConfigureAwait(false);
        await steps.GrowTopicsAsync().ConfigureAwait(false);
        await steps.ChangeQuotasAsync().ConfigureAwait(false);

        TopicRules rules = TopicRules.In(TopicOutlook.With(_state.Settings, _plan.Rules));
        Array.ForEach(_plan.DeletedTopics, name => Judge(name, rules.CheckDeletion(_state.Topics[name])));
        if (rules.All.Any())
        {
            await JudgeChangesAsync(rules).ConfigureAwait(false);
            await JudgeCreationsAsync(rules).ConfigureAwait(false);
        }
    }

    private void Note(Subject subject, KafkaException? failure)
    {
        bool isOfTopic = subject.Kind == Subject.TopicKind;
        if (failure is null || (isOfTopic && _state.HiddenTopics.Contains(subject.Name)))
        {
            return;
        }

        switch (failure.Code)
        {
            case ErrorCode.PolicyViolation when isOfTopic && _changesRules:
                // The cluster has judged by the rules that this plan replaces.
                break;
            case ErrorCode.TopicAuthorizationFailed or ErrorCode.ClusterAuthorizationFailed when IsDryRun:
                Unvalidated.Add(subject);
                break;
            case ErrorCode.TopicAuthorizationFailed:
                refuse(subject, $"{planned.Caller.Principal ?? "The caller"} may not make this change, and needs All on the topic.");
                break;
            default:
                refuse(subject, failure.Message);
                break;
        }
    }

    /// <summary>Apache Kafka stores a rule, and ignores it.</summary>
    private async Task RequireRulesAsync()
    {
        if (_plan.Rules.FirstOrDefault(static rule => rule.Value is not null) is not (var key, { } text))
        {
            return;
        }

        try
        {
            await new RuleBook(admin, run.Cancellation).ValidateAsync(new TopicRule(Subject.Rule(key).Name, text)).ConfigureAwait(false);
        }
        catch (OperationException unsupported)
        {
            refuse(Subject.Rule(key), unsupported.Message);
        }
    }

    /// <summary>Whether the cluster has not judged a topic by the rules as the plan leaves them.</summary>
    private bool IsUnjudged(string topic) => _changesRules || Unvalidated.Contains(Subject.Topic(topic));

    private void Judge(string topic, ApiError verdict)
    {
        if (verdict.IsFailure)
        {
            refuse(Subject.Topic(topic), $"{verdict.Message}");
        }
    }

    private async Task JudgeChangesAsync(TopicRules rules)
    {
        var outlook = new TopicOutlook(admin, _state, _plan, run.Cancellation);
        var changed = _plan.TopicSettings.Select(static topic => topic.Key).Union(_plan.GrownTopics.Select(static topic => topic.Name));
        foreach (string name in changed.Where(IsUnjudged))
        {
            Judge(name, rules.CheckChange(_state.Topics[name], await outlook.ShapeAfterAsync(name).ConfigureAwait(false)));
        }
    }

    private async Task JudgeCreationsAsync(TopicRules rules)
    {
        NewTopic[] topics = Array.FindAll(_plan.NewTopics, topic => IsUnjudged(topic.Name));
        if (topics.Length == 0)
        {
            return;
        }

        // A topic that is only validated shows the brokers' defaults, unless the earlier rules or the ACLs refuse it.
        var sample = new NewTopic($"barnabas-apply-{run.Context.Random.Next()}");
        var validated = await admin.CreateTopicsAsync([sample], new AlterationOptions { ValidateOnly = true }, run.Cancellation).ConfigureAwait(false);
        CreatedTopic? defaults = validated[sample.Name].IsSuccess ? validated[sample.Name].Value : null;
        foreach (NewTopic topic in topics)
        {
            foreach (Breach breach in KnownBreaches(rules, topic, defaults))
            {
                refuse(Subject.Topic(topic.Name), $"The rule '{breach.Rule.Name}' refuses it: {breach}.");
            }
        }
    }

    /// <summary>Leaves out the breaches that depend on a default which is unknown.</summary>
    private IEnumerable<Breach> KnownBreaches(TopicRules rules, NewTopic topic, CreatedTopic? defaults)
    {
        int? partitions = topic.Partitions ?? defaults?.Partitions;
        int? replicas = topic.ReplicationFactor ?? defaults?.ReplicationFactor;
        var shape = new TopicShape(topic.Name, partitions ?? 1, replicas ?? 1, topic.Configs)
        {
            Defaults = key => defaults?.Configs?.FirstOrDefault(entry => entry.Name == key && key != MinInSync)?.Value,
        };
        bool isUnvalidated = Unvalidated.Contains(Subject.Topic(topic.Name));
        return rules.BreachesOf(shape).Where(breach => breach.Demand.Key switch
        {
            TopicShape.PartitionsKey => partitions is not null,
            TopicShape.ReplicasKey or MinInSync => replicas is not null,
            var key => !isUnvalidated || shape.ValueOf(key) is not null,
        });
    }
}
