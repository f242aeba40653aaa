using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
using Barnabas.Network.Sasl.Scram;
using Barnabas.Operations.Access;
using Barnabas.Operations.Declaring;
using Barnabas.Operations.Settings;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Running;
using ConfigResource = Barnabas.Client.Administration.Configs.ConfigResource;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// One attempt to give a cluster the topics, settings, quotas, ACLs and users of a release. It deletes no topic or user.
/// A declaration that fails holds up no other. The plan and its steps are those of <c>barnabas apply</c>; this class adds what
/// rollouts and rollbacks need. Used once.
/// </summary>
/// <param name="admin">A super user's client.</param>
/// <param name="image">The cluster before the attempt.</param>
/// <param name="release">What is declared.</param>
/// <param name="cancellation">Ends the attempt, which the next one continues.</param>
internal sealed class Declarations(IAdminClient admin, MetadataImage image, Release release, CancellationToken cancellation)
{
    private static readonly AclMistakes OddRules = new("set prefixed: true");

    private readonly List<string> _refusedTopics = [];
    private readonly HashSet<Subject> _failed = [];

    private IReadOnlyDictionary<string, string> _stored = ClusterSettingsOf(image);

    /// <summary>Is told of each change, and of each declaration that has no effect.</summary>
    public required Action<string> Tell { get; init; }

    /// <summary>What cannot be done yet, for example for lack of brokers. Another attempt has to follow.</summary>
    public List<string> Postponed { get; } = [];

    /// <summary>The declarations that are wrong, and why.</summary>
    public List<string> Mistakes { get; } = [];

    public static IReadOnlyDictionary<string, string> ClusterSettingsOf(MetadataImage image) =>
        image.Configurations.Of(Metadata.Images.ConfigResource.ClusterDefault);

    /// <summary>Needs no cluster, because declared ACLs name no hosts.</summary>
    /// <exception cref="ToolException">A deny rule would not apply to what it seems to name.</exception>
    public static void Check(Release release)
    {
        if (FindUselessDenial(release) is { } mistake)
        {
            throw new ToolException(mistake);
        }
    }

    /// <param name="hash">Recorded when nothing is postponed.</param>
    /// <param name="topicDefaults">Cluster-wide settings that stand in for those of pods that have yet to restart; null if none has to.</param>
    /// <param name="passwords">The users to create or update.</param>
    /// <exception cref="KafkaException">The cluster does not respond.</exception>
    public async Task ApplyAsync(string hash, Dictionary<string, string>? topicDefaults, Dictionary<string, string> passwords)
    {
        AppliedDeclarations before = AppliedDeclarations.Read(_stored);
        string? uselessDenial = FindUselessDenial(release);
        Declaration declaration = release.ToDeclaration();
        ClusterState state = ClusterState.Of(image) with
        {
            Acls = declaration.Acls.Count == 0 ? [] : await ClusterState.ReadAclsAsync(admin, cancellation).ConfigureAwait(false),
        };
        OwnedSetting[] settings = AddClusterSettings(state, declaration, before.Settings, topicDefaults);
        var changes = new ClusterPlan(state, declaration, new Ownership(settings, before.Quotas, before.Acls, []), static (_, _) => false);
        var (plan, quotas) = (changes.Settings, changes.Quotas);
        AclBinding[] declared = uselessDenial is null ? [.. declaration.Acls] : before.Acls;
        AclBinding[] missing = uselessDenial is null ? changes.NewAcls : [];

        // Without a record, the hook of 0.4.0 may have added the declared rules.
        AclBinding[] added = AppliedDeclarations.IsIn(_stored) ? missing : declared;

        // Recorded first, because afterwards nothing would tell these from what was made by hand, or a rollback from no change.
        var owned = new AppliedDeclarations
        {
            DefaultPolicy = RolloutRetention.PolicyDuring(release, before.DefaultPolicy),
            Settings = [.. plan.Declared, .. plan.Withdrawn],
            Quotas = [.. quotas.Declared, .. quotas.Withdrawn],
            Acls = [.. before.Acls.Union(added)],
        };
        bool ownsMore = owned.Settings.Except(before.Settings).Any() || owned.Quotas.Except(before.Quotas).Any()
            || owned.Acls.Length > before.Acls.Length;
        if (before.Hash is not null || ownsMore || owned.DefaultPolicy != before.DefaultPolicy)
        {
            await RecordAsync(owned).ConfigureAwait(false);
        }

        TellOddities(state, declaration, changes);

        // Settings come first, because they may be what makes room on the disks.
        var steps = new PlanSteps(admin, changes, Note, cancellation);
        HashSet<string> unchanged = await ChangeSettingsAsync(steps, plan).ConfigureAwait(false);
        await new PlanSteps(admin, changes, NoteCreation, cancellation).CreateTopicsAsync().ConfigureAwait(false);
        await steps.GrowTopicsAsync().ConfigureAwait(false);
        await steps.ChangeQuotasAsync().ConfigureAwait(false);
        bool hasAcls = uselessDenial is null
            && await steps.AddAclsAsync().ConfigureAwait(false) && await steps.WithdrawAclsAsync().ConfigureAwait(false);
        if (hasAcls)
        {
            // After the ACLs, so that a new user never has what a new rule denies.
            await ChangeUsersAsync(passwords).ConfigureAwait(false);
        }
        else if (uselessDenial is not null)
        {
            Mistakes.Add(uselessDenial);
        }

        if (Postponed.Count == 0)
        {
            bool isMixed = topicDefaults is not null || HasOldRetention(plan, unchanged);
            await RecordAsync(new AppliedDeclarations
            {
                Hash = hash,
                IsRollingOut = topicDefaults is not null,
                DefaultPolicy = isMixed ? owned.DefaultPolicy : RolloutRetention.DefaultPolicyOf(release),
                Settings = [.. plan.Declared, .. plan.Withdrawn.Where(setting => unchanged.Contains(setting.Subject))],
                Quotas = [.. quotas.Declared, .. quotas.Withdrawn.Where(quota => _failed.Contains(Subject.Quota(quota.Subject)))],
                Acls = hasAcls ? [.. owned.Acls.Intersect(declared)] : owned.Acls,
                Mistakes = [.. Mistakes],
                RefusedTopics = [.. _refusedTopics.Distinct()],
            }).ConfigureAwait(false);
        }
    }

    /// <summary>Does nothing while a deny rule is wrong, because a new user could have what it is meant to deny.</summary>
    public async Task ChangeUsersAsync(Dictionary<string, string> passwords)
    {
        Mistakes.AddRange(from user in passwords where user.Value is "" select $"The user {user.Key}: Its password in auth.secret is empty.");
        var users = new Declaration();
        foreach (var (user, password) in passwords.Where(user => user.Value is not "" && !HasPassword(user.Key, user.Value)))
        {
            users.Users[user] = new DeclaredUser(password);
        }

        if (FindUselessDenial(release) is null)
        {
            var plan = new ClusterPlan(new ClusterState(), users, new Ownership([], [], [], []), static (_, _) => false);
            await new PlanSteps(admin, plan, Note, cancellation).SetPasswordsAsync().ConfigureAwait(false);
        }
    }

    private static string? FindUselessDenial(Release release) => (
        from acl in release.Acls.Where(static acl => acl.Deny).SelectMany(static acl => acl.ToBindings())
        let mistake = OddRules.Find(acl, matchesRanges: false)
        where mistake is not null
        select $"Correct the rule in acls for {acl.Principal} and '{acl.ResourceName}'. {mistake} No ACL or user was changed.").FirstOrDefault();

    private static bool HasOldRetention(SettingsPlan plan, HashSet<string> unchanged) =>
        unchanged.Any(subject => plan.Changes[subject].Keys.Any(RolloutRetention.DecidesDeletion));

    private static string SubjectOf(string topic) => topic == SettingsPlan.Cluster ? "the cluster" : topic;

    /// <summary>Setting a password again would close the user's connections.</summary>
    private bool HasPassword(string user, string password)
    {
        var hash = ScramHash.Of(DeclaredUser.NameOf(ScramMechanism.Sha512));
        return image.Scram.Credentials.TryGetValue((user, hash.Code), out var stored)
            && stored.StoredKey.Span.SequenceEqual(hash.StoredKey(hash.SaltedPassword(password, stored.Salt.Span, stored.Iterations)));
    }

    private void TellOddities(ClusterState state, Declaration declaration, ClusterPlan plan)
    {
        plan.Settings.Abandoned.ForEach(one => Tell($"{one.Subject} is no longer declared, and keeps {one.Key}={one.Value}."));
        foreach (OwnedSetting one in plan.Settings.Withdrawn.Concat(plan.Quotas.Withdrawn))
        {
            Tell($"{one.Key} of {SubjectOf(one.Subject)} returns to {one.Before ?? "its default"}.");
        }

        foreach (var (name, topic) in declaration.Topics)
        {
            if (state.Topics.GetValueOrDefault(name) is { } present
                && (topic.Partitions < present.Partitions || topic.ReplicationFactor < present.Replicas))
            {
                // No mistake, or a rollback to earlier values would fail.
                Tell($"{name} has more partitions or replicas than the values say, and keeps them.");
            }
        }

        foreach (string entity in plan.Quotas.Changes.Keys.Intersect(declaration.Quotas.Keys))
        {
            if (AccessChanges.MistakeIn(QuotaPlan.EntityOf(entity), QuotaPlan.Default) is { } mistake)
            {
                Tell($"Check the quota of {entity}. {mistake}");
            }
        }

        // An allow rule that matches nothing grants nothing, and its odd name may be meant.
        OddRules.Report(
            plan.NewAcls, matchesRanges: false, (acl, mistake) => Tell($"Check the rule in acls for {acl.Principal} and '{acl.ResourceName}'. {mistake}"));
    }

    /// <summary>Adds the settings that the cluster needs for the release and during its rollout.</summary>
    /// <returns>The owned settings, with the values that they would return to.</returns>
    private OwnedSetting[] AddClusterSettings(
        ClusterState state, Declaration declaration, OwnedSetting[] owned, Dictionary<string, string>? topicDefaults)
    {
        // A cluster-wide setting that was made by hand has always overridden the nodes' own.
        Dictionary<string, string> cluster = (topicDefaults ?? [])
            .Where(pair => !_stored.ContainsKey(pair.Key) || owned.Any(one => one.Subject == SettingsPlan.Cluster && one.Key == pair.Key))
            .ToDictionary();

        // A cluster stores the minimum that it was created with. While it grows, the minimum has to wait for the new replicas.
        string minimum = $"{new ReplicaRules(release).ClusterMinimum}";
        cluster.Remove(ReplicaRules.MinIsr);
        if (Resizing.ReplicasBefore(_stored) < release.Replicas)
        {
            minimum = _stored.GetValueOrDefault(ReplicaRules.MinIsr, "1");
        }
        else if (Release.AsText(release.Config).ContainsKey(ReplicaRules.MinIsr))
        {
            cluster[ReplicaRules.MinIsr] = minimum;
        }

        var declared = declaration.Settings;
        declared[SettingsPlan.Cluster] = cluster.Concat(declared[SettingsPlan.Cluster]).ToDictionary();
        OwnedSetting[] current = Array.ConvertAll(
            owned, one => one is { Subject: SettingsPlan.Cluster, Key: ReplicaRules.MinIsr } ? one with { Before = minimum } : one);
        if (topicDefaults is not null)
        {
            var final = new SettingsPlan(state.SettingsOf, current, declared);
            foreach (var (subject, key, value) in RolloutRetention.StandIns(final, Release.AsText(release.Config)))
            {
                declared[subject][key] = value;
                Tell($"{key} of {SubjectOf(subject)} is {value} until every pod has restarted.");
            }
        }

        return current;
    }

    /// <returns>The topics whose changes have failed.</returns>
    private async Task<HashSet<string>> ChangeSettingsAsync(PlanSteps steps, SettingsPlan plan)
    {
        // Rules go first, because they may have to allow the other changes.
        HashSet<string> unchanged = await steps.ChangeRulesAsync().ConfigureAwait(false) ? [] : [SettingsPlan.Cluster];
        await steps.ChangeTopicSettingsAsync().ConfigureAwait(false);
        unchanged.UnionWith(plan.Changes.Keys.Where(topic => _failed.Contains(Subject.Topic(topic))));

        // A terminating pod does not see the new release, and would apply a new default to a topic with its old settings.
        bool holdsDefaults = HasOldRetention(plan, unchanged);
        var values = plan.Changes.GetValueOrDefault(SettingsPlan.Cluster, [])
            .Where(pair => !TopicRule.IsKey(pair.Key) && !(holdsDefaults && IsNewDefault(pair.Key))).ToDictionary();
        try
        {
            if (values.Count > 0)
            {
                await new SettingsChange(ConfigResource.AllBrokers, values).ApplyAsync(admin, cancellation).ConfigureAwait(false);
            }
        }
        catch (KafkaException failure)
        {
            Note(new Subject("value", "config"), failure);
            unchanged.Add(SettingsPlan.Cluster);
        }

        return unchanged;

        bool IsNewDefault(string key) => RolloutRetention.DecidesDeletion(key) && plan.ValueOf(SettingsPlan.Cluster, key) is null;
    }

    private async Task RecordAsync(AppliedDeclarations applied)
    {
        Dictionary<string, string?> changes = applied.ToChanges(_stored);
        await new SettingsChange(ConfigResource.AllBrokers, changes).ApplyAsync(admin, cancellation).ConfigureAwait(false);
        _stored = changes.ToDictionary(static pair => pair.Key, static pair => pair.Value ?? "");
    }

    private void NoteCreation(Subject topic, KafkaException? failure)
    {
        Note(topic, failure);
        if (failure is null)
        {
            Tell($"Created the topic {topic.Name}.");
        }
    }

    /// <summary>The chart allows no more replicas than brokers, so those that are missing will come.</summary>
    private void Note(Subject subject, KafkaException? failure)
    {
        if (failure is null)
        {
            return;
        }

        bool willPass = failure.IsRetriable || failure.Code is ErrorCode.InvalidReplicationFactor or ErrorCode.ReassignmentInProgress
            or ErrorCode.TopicAlreadyExists or ErrorCode.InvalidPartitions or ErrorCode.RequestTimedOut;
        (willPass ? Postponed : Mistakes).Add($"{subject}: {failure.Message}");
        _failed.Add(subject);
        if (!willPass && subject.Kind == Subject.TopicKind)
        {
            _refusedTopics.Add(subject.Name);
        }
    }
}
