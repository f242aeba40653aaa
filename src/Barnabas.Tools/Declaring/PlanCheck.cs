using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Rules;
using Barnabas.Operations;
using Barnabas.Operations.Access;
using Barnabas.Operations.Declaring;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary>Finds what speaks against a plan, before its first change. Used once.</summary>
internal sealed class PlanCheck(Invocation run, AdminClient admin, ClusterFiles files, FilePlan planned)
{
    private readonly ClusterPlan _plan = planned.Plan;
    private readonly ClusterState _state = planned.State;

    public List<string> Mistakes { get; } = [];

    /// <summary>What the changes of topics can cost.</summary>
    public List<TopicLoss> Losses { get; } = [];

    /// <param name="changes">The plan's lines.</param>
    /// <param name="caller">The caller's principal; null if it is unknown.</param>
    /// <param name="isSuperUser">Null if the cluster does not say.</param>
    public async Task RunAsync(List<PlannedChange> changes, string? caller, bool? isSuperUser)
    {
        foreach (PlannedChange change in changes.Where(change => planned.RivalOf(change) is not null))
        {
            Refuse(change.Subject, $"The owner {planned.RivalOf(change)} declares it otherwise. Keep it in one file, and apply both files together.");
        }

        foreach (var (team, owner) in planned.TakenTeams())
        {
            Refuse(team, $"The owner {owner} declares that team. If you have renamed the file, add the line 'owner: {owner}'. "
                + "To move the team, apply both files together.");
        }

        CheckShapes();
        await CheckAccessAsync().ConfigureAwait(false);
        if (caller is not null)
        {
            CheckCaller(changes, caller, isSuperUser);
        }

        await ValidateAsync().ConfigureAwait(false);
        if (Mistakes.Count == 0)
        {
            Losses.AddRange(await new PlanLosses(run, admin, _state, _plan).FindAsync(refused: []).ConfigureAwait(false));
        }
    }

    private static bool Allows(AclBinding[] acls, (AclResourceType Type, string Name, AclOperation Operation) right)
    {
        AclBinding[] matching = Array.FindAll(acls, acl => acl.ResourceType == right.Type && (acl.PatternType == AclPatternType.Prefixed
            ? right.Name.StartsWith(acl.ResourceName, StringComparison.Ordinal)
            : acl.ResourceName == "*" || acl.ResourceName == right.Name));
        bool Has(AclPermission permission, AclOperation operation) =>
            matching.Any(acl => acl.Permission == permission && (acl.Operation == operation || acl.Operation == AclOperation.All));
        AclOperation implying = right.Operation switch
        {
            AclOperation.Describe => AclOperation.Alter,
            AclOperation.DescribeConfigs => AclOperation.AlterConfigs,
            _ => right.Operation,
        };
        return !Has(AclPermission.Deny, right.Operation) && (Has(AclPermission.Allow, right.Operation) || Has(AclPermission.Allow, implying));
    }

    private void Refuse(Subject subject, string reason) => Mistakes.Add(files.About(subject, reason));

    private void CheckShapes()
    {
        foreach (var topic in files.Declaration.Topics.Values.Where(topic => _state.Topics.ContainsKey(topic.Name)))
        {
            TopicShape present = _state.Topics[topic.Name];
            if (topic.Partitions < present.Partitions)
            {
                Refuse(Subject.Topic(topic.Name), $"It has {present.Partitions} partitions, and partitions cannot be removed.");
            }

            if (topic.ReplicationFactor is { } replicas && replicas != present.Replicas)
            {
                Refuse(
                    Subject.Topic(topic.Name),
                    $"It has {Wording.Count(present.Replicas, "replica")}. Another number moves data, so first run: "
                        + $"barnabas topics --alter --topic {topic.Name} --replication-factor {replicas}");
            }
        }
    }

    private async Task CheckAccessAsync()
    {
        if (_state.Acls is null && _plan.NewAcls is [var first, ..])
        {
            Refuse(Subject.Acl(first), "The cluster has no authorizer, so it has no ACLs and no teams. Set authorizer.class.name on every node.");
        }

        bool matchesRanges = await new AccessChanges(admin, run.Cancellation).AppliesRangesAsync(_plan.NewAcls).ConfigureAwait(false);
        ClusterFiles.OddAcls.Report(_plan.NewAcls.Except(files.Forced), matchesRanges, (acl, mistake) => Refuse(Subject.Acl(acl), mistake));
        foreach (AclBinding acl in _plan.NewAcls.Where(static acl => acl.ResourceName == "" || !acl.Principal.Contains(':', StringComparison.Ordinal)))
        {
            Refuse(Subject.Acl(acl), "An ACL needs a name, and a principal such as User:alice.");
        }

        foreach (string entity in _plan.Quotas.Changes.Keys.Except(_state.Quotas.Keys))
        {
            if (AccessChanges.MistakeIn(QuotaPlan.EntityOf(entity), QuotaPlan.Default) is { } mistake)
            {
                Refuse(Subject.Quota(entity), mistake);
            }
        }
    }

    private void CheckCaller(List<PlannedChange> changes, string caller, bool? isSuperUser)
    {
        foreach (PlannedChange change in changes.Where(change => change.Action != FilePlan.Add && change.Subject == Subject.User(caller.Split(':', 2)[^1])))
        {
            Refuse(change.Subject, "This run is logged in as that user, and would lock itself out. Apply the change as another user.");
        }

        if (isSuperUser == true || _state.Acls is null)
        {
            return;
        }

        AclBinding[] before = [.. _state.Acls.Where(IsOfCaller)];
        AclBinding[] after = [.. before.Except(_plan.WithdrawnAcls), .. _plan.NewAcls.Where(IsOfCaller)];

        // With allow.everyone.if.no.acl.found, the first ACL of the cluster ends everybody else's rights.
        bool closes = isSuperUser == false && !_state.Acls.Any(IsOfCluster) && _plan.NewAcls.Any(IsOfCluster);
        AclOperation[] operations = [AclOperation.Describe, AclOperation.DescribeConfigs, AclOperation.Alter, AclOperation.AlterConfigs];
        var lost = from name in files.Declaration.Topics.Keys.Append("*").Prepend(null)
                   from operation in operations
                   let right = (Type: name is null ? AclResourceType.Cluster : AclResourceType.Topic, Name: name ?? DeclaredAcl.ClusterName, Operation: operation)
                   where ((closes && name is null) || Allows(before, right)) && !Allows(after, right)
                   select $"This plan takes {operation} on {(name is null ? "the cluster" : $"the topic {name}")} from {caller}, who needs that "
                       + "right to apply the files. Keep the right, or apply the change as another user.";
        Mistakes.AddRange(closes || !before.SequenceEqual(after) ? lost.Take(1) : []);

        bool IsOfCaller(AclBinding acl) => acl.Principal == caller || acl.Principal == "User:*";
        static bool IsOfCluster(AclBinding acl) => acl.ResourceType == AclResourceType.Cluster;
    }

    private async Task ValidateAsync()
    {
        bool changesRules = _plan.Rules.Any();
        var steps = new PlanSteps(admin, _plan, Note, run.Cancellation) { Options = new AlterationOptions { ValidateOnly = true } };
        if (await steps.ChangeRulesAsync().ConfigureAwait(false) && _plan.Rules.FirstOrDefault(static rule => rule.Value is not null) is { Value: { } text } first)
        {
            try
            {
                await new RuleBook(admin, run.Cancellation).ValidateAsync(new TopicRule(Subject.Rule(first.Key).Name, text)).ConfigureAwait(false);
            }
            catch (OperationException unsupported)
            {
                Refuse(Subject.Rule(first.Key), unsupported.Message);
            }
        }

        await steps.ChangeTopicSettingsAsync().ConfigureAwait(false);
        await steps.CreateTopicsAsync().ConfigureAwait(false);
        await steps.GrowTopicsAsync().ConfigureAwait(false);
        await steps.ChangeQuotasAsync().ConfigureAwait(false);
        await CheckRulesAsync(changesRules).ConfigureAwait(false);

        void Note(Subject subject, KafkaException? failure)
        {
            // The cluster judges by the rules that this plan replaces.
            bool isOfOldRule = changesRules && subject.Kind == Subject.TopicKind && failure?.Code == ErrorCode.PolicyViolation;
            if (failure is not null && !isOfOldRule)
            {
                Refuse(subject, failure.Message);
            }
        }
    }

    /// <summary>Judges by the rules as the plan leaves them, where the cluster cannot.</summary>
    private async Task CheckRulesAsync(bool changesRules)
    {
        TopicRules rules = TopicRules.In(TopicOutlook.With(_state.Settings, _plan.Rules));
        Array.ForEach(_plan.DeletedTopics, name => Judge(name, rules.CheckDeletion(_state.Topics[name])));
        if (!changesRules)
        {
            return;
        }

        foreach (string name in _plan.TopicSettings.Select(static topic => topic.Key).Union(_plan.GrownTopics.Select(static topic => topic.Name)))
        {
            Judge(name, rules.CheckChange(_state.Topics[name], await new TopicOutlook(admin, _state, _plan, run.Cancellation).ShapeAfterAsync(name).ConfigureAwait(false)));
        }

        // A topic that is only validated shows the brokers' defaults, unless the earlier rules refuse it.
        var sample = new NewTopic($"barnabas-apply-{run.Context.Random.Next()}");
        var validated = await admin.CreateTopicsAsync([sample], new AlterationOptions { ValidateOnly = true }, run.Cancellation).ConfigureAwait(false);
        var defaults = validated[sample.Name].IsSuccess ? validated[sample.Name].Value : null;
        foreach (var topic in _plan.NewTopics)
        {
            int? partitions = topic.Partitions ?? defaults?.Partitions;
            int? replicas = topic.ReplicationFactor ?? defaults?.ReplicationFactor;
            var shape = new TopicShape(topic.Name, partitions ?? 1, replicas ?? 1, topic.Configs)
            {
                Defaults = key => defaults?.Configs?.FirstOrDefault(entry => entry.Name == key && key != "min.insync.replicas")?.Value,
            };
            var breaches = rules.BreachesOf(shape).Where(breach => breach.Demand.Key switch
            {
                TopicShape.PartitionsKey => partitions is not null,
                TopicShape.ReplicasKey or "min.insync.replicas" => replicas is not null,
                _ => true,
            });
            foreach (Breach breach in breaches)
            {
                Refuse(Subject.Topic(topic.Name), $"The rule '{breach.Rule.Name}' refuses it: {breach}.");
            }
        }

        void Judge(string topic, ApiError verdict) => Mistakes.AddRange(verdict.IsFailure ? [files.About(Subject.Topic(topic), $"{verdict.Message}")] : []);
    }
}
