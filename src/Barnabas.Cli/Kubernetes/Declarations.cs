using System.Collections.Immutable;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Access;
using Barnabas.Operations.Settings;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Policies;
using Barnabas.Tools.Running;
using ConfigResource = Barnabas.Client.Administration.Configs.ConfigResource;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// One attempt to give a cluster the topics, settings, quotas, ACLs and users of a release. It deletes no topic or user.
/// A declaration that fails holds up no other. Used once.
/// </summary>
/// <param name="admin">A super user's client.</param>
/// <param name="image">The cluster before the attempt.</param>
/// <param name="release">What is declared.</param>
/// <param name="cancellation">Ends the attempt, which the next one continues.</param>
internal sealed class Declarations(IAdminClient admin, MetadataImage image, Release release, CancellationToken cancellation)
{
    private static readonly AclMistakes OddRules = new("set prefixed: true");

    private readonly List<string> _refusedTopics = [];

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
        SettingsPlan plan = PlanSettings(before.Settings, topicDefaults);
        SettingsPlan quotas = QuotaPlan.Of(image, before.Quotas, release.Quotas);
        string? uselessDenial = FindUselessDenial(release);
        AclBinding[] declared = uselessDenial is null ? [.. release.Acls.SelectMany(static acl => acl.ToBindings()).Distinct()] : before.Acls;
        AclBinding[] missing = uselessDenial is null ? await FindMissingAsync(declared).ConfigureAwait(false) : [];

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

        plan.Abandoned.ForEach(one => Tell($"{one.Subject} is no longer declared, and keeps {one.Key}={one.Value}."));
        foreach (OwnedSetting one in plan.Withdrawn.Concat(quotas.Withdrawn))
        {
            Tell($"{one.Key} of {SubjectOf(one.Subject)} returns to {one.Before ?? "its default"}.");
        }

        // Settings come first, because they may be what makes room on the disks.
        HashSet<string> unchanged = await ChangeSettingsAsync(plan).ConfigureAwait(false);
        await CreateAndGrowTopicsAsync().ConfigureAwait(false);
        HashSet<string> unchangedQuotas = await ChangeQuotasAsync(quotas).ConfigureAwait(false);
        bool hasAcls = uselessDenial is null
            && await TryAsync("The ACLs", () => ChangeAclsAsync(missing, [.. before.Acls.Except(declared)])).ConfigureAwait(false);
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
                Quotas = [.. quotas.Declared, .. quotas.Withdrawn.Where(quota => unchangedQuotas.Contains(quota.Subject))],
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
        ScramAlteration[] users =
        [
            .. from user in passwords where user.Value is not "" select ScramAlteration.Upsert(user.Key, ScramMechanism.Sha512, user.Value),
        ];
        if (users.Length == 0 || FindUselessDenial(release) is not null)
        {
            return;
        }

        foreach (var (user, failure) in (await admin.AlterUserScramCredentialsAsync(users, null, cancellation).ConfigureAwait(false)).Failures)
        {
            Note($"The user {user}", failure);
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

    private static AclFilter FilterOf(AclBinding acl) => new()
    {
        ResourceType = acl.ResourceType,
        ResourceName = acl.ResourceName,
        PatternType = acl.PatternType,
        Principal = acl.Principal,
        Host = acl.Host,
        Operation = acl.Operation,
        Permission = acl.Permission,
    };

    private SettingsPlan PlanSettings(OwnedSetting[] owned, Dictionary<string, string>? topicDefaults)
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

        foreach (var (name, terms) in release.TopicRules)
        {
            cluster[TopicRule.KeyPrefix + name] = RuleText.Merge("", terms);
        }

        var declared = release.Topics.ToDictionary(static topic => topic.Name, static topic => Release.AsText(topic.Config ?? []));
        declared[SettingsPlan.Cluster] = cluster;
        OwnedSetting[] current = Array.ConvertAll(
            owned, one => one is { Subject: SettingsPlan.Cluster, Key: ReplicaRules.MinIsr } ? one with { Before = minimum } : one);
        var final = new SettingsPlan(SettingsOf, current, declared);
        if (topicDefaults is null)
        {
            return final;
        }

        foreach (var (subject, key, value) in RolloutRetention.StandIns(final, Release.AsText(release.Config)))
        {
            declared[subject][key] = value;
            Tell($"{key} of {SubjectOf(subject)} is {value} until every pod has restarted.");
        }

        return new SettingsPlan(SettingsOf, current, declared);
    }

    private IReadOnlyDictionary<string, string>? SettingsOf(string topic)
    {
        if (topic == SettingsPlan.Cluster)
        {
            return ClusterSettingsOf(image);
        }

        return image.Topics.Find(topic) is null ? null : image.Configurations.OfTopic(topic);
    }

    /// <returns>The entities whose changes have failed.</returns>
    private async Task<HashSet<string>> ChangeQuotasAsync(SettingsPlan plan)
    {
        HashSet<string> unchanged = [];
        var access = new AccessChanges(admin, cancellation);
        foreach (var (entity, values) in plan.Changes)
        {
            Task ChangeAsync() => access.AlterQuotasAsync(
                QuotaPlan.EntityOf(entity), QuotaPlan.AsNumbers(values), QuotaPlan.Default, mistake => Tell($"Check the quota of {entity}. {mistake}"));
            if (!await TryAsync($"The quota of {entity}", ChangeAsync).ConfigureAwait(false))
            {
                unchanged.Add(entity);
            }
        }

        return unchanged;
    }

    /// <returns>The topics whose changes have failed.</returns>
    private async Task<HashSet<string>> ChangeSettingsAsync(SettingsPlan plan)
    {
        HashSet<string> unchanged = [];

        // Rules go first, because they may have to allow the other changes. A refused rule holds up no other setting.
        foreach (var rule in plan.Changes.GetValueOrDefault(SettingsPlan.Cluster, []).Where(static pair => TopicRule.IsKey(pair.Key)))
        {
            var change = new SettingsChange(ConfigResource.AllBrokers, [rule]);
            if (!await TryAsync("topicRules", () => change.ApplyAsync(admin, cancellation)).ConfigureAwait(false))
            {
                unchanged.Add(SettingsPlan.Cluster);
            }
        }

        foreach (var (topic, all) in plan.Changes.OrderBy(static change => change.Key == SettingsPlan.Cluster))
        {
            var planned = all.Where(static pair => !TopicRule.IsKey(pair.Key)).ToDictionary();
            bool isCluster = topic == SettingsPlan.Cluster;

            // A terminating pod does not see the new release, and would apply a new default to a topic with its old settings.
            var values = isCluster && HasOldRetention(plan, unchanged) ? planned.Where(pair => !IsNewDefault(pair.Key)).ToDictionary() : planned;
            var change = new SettingsChange(isCluster ? ConfigResource.AllBrokers : ConfigResource.Topic(topic), values);
            Task ChangeAsync() => change.ApplyAsync(admin, cancellation);
            if (values.Count > 0 && !await (isCluster ? TryAsync("config", ChangeAsync) : TryTopicAsync(topic, ChangeAsync)).ConfigureAwait(false))
            {
                unchanged.Add(topic);
            }
        }

        return unchanged;

        bool IsNewDefault(string key) => RolloutRetention.DecidesDeletion(key) && plan.ValueOf(SettingsPlan.Cluster, key) is null;
    }

    private async Task CreateAndGrowTopicsAsync()
    {
        foreach (DeclaredTopic topic in release.Topics)
        {
            TopicImage? present = image.Topics.Find(topic.Name);
            await TryTopicAsync(topic.Name, () => present is null ? CreateAsync(topic) : GrowAsync(topic, present)).ConfigureAwait(false);
        }
    }

    private async Task CreateAsync(DeclaredTopic topic)
    {
        var wanted = new NewTopic(topic.Name, topic.Partitions, topic.Replicas) { Configs = Release.AsText(topic.Config ?? []).ToImmutableDictionary() };
        (await admin.CreateTopicsAsync([wanted], null, cancellation).ConfigureAwait(false)).EnsureSuccess();
        Tell($"Created the topic {topic.Name}.");
    }

    private async Task GrowAsync(DeclaredTopic topic, TopicImage present)
    {
        if (topic.Partitions < present.Partitions.Length || topic.Replicas < present.Partitions[0].Replicas.Length)
        {
            // No mistake, or a rollback to earlier values would fail.
            Tell($"{topic.Name} has more partitions or replicas than the values say, and keeps them.");
        }

        if (topic.Partitions > present.Partitions.Length)
        {
            Dictionary<string, NewPartitions> more = new() { [topic.Name] = new NewPartitions(topic.Partitions.Value) };
            (await admin.CreatePartitionsAsync(more, null, cancellation).ConfigureAwait(false)).EnsureSuccess();
        }
    }

    private async Task<AclBinding[]> FindMissingAsync(AclBinding[] declared) => declared.Length == 0
        ? []
        : [.. declared.Except(await admin.DescribeAclsAsync(new AclFilter(), null, cancellation).ConfigureAwait(false))];

    private async Task ChangeAclsAsync(AclBinding[] missing, AclBinding[] withdrawn)
    {
        if (missing.Length > 0)
        {
            // An allow rule that matches nothing grants nothing, and its odd name may be meant.
            await new AccessChanges(admin, cancellation).AddAclsAsync(
                [.. missing.OrderBy(static acl => acl.Permission != AclPermission.Deny)],
                OddRules,
                (acl, mistake) => Tell($"Check the rule in acls for {acl.Principal} and '{acl.ResourceName}'. {mistake}")).ConfigureAwait(false);
        }

        if (withdrawn.Length > 0)
        {
            (await admin.DeleteAclsAsync(withdrawn.Select(FilterOf), null, cancellation).ConfigureAwait(false)).EnsureSuccess();
        }
    }

    private async Task RecordAsync(AppliedDeclarations applied)
    {
        Dictionary<string, string?> changes = applied.ToChanges(_stored);
        await new SettingsChange(ConfigResource.AllBrokers, changes).ApplyAsync(admin, cancellation).ConfigureAwait(false);
        _stored = changes.ToDictionary(static pair => pair.Key, static pair => pair.Value ?? "");
    }

    private Task<bool> TryTopicAsync(string topic, Func<Task> change) => TryAsync($"The topic {topic}", change, topic);

    private async Task<bool> TryAsync(string subject, Func<Task> change, string? topic = null)
    {
        try
        {
            await change().ConfigureAwait(false);
            return true;
        }
        catch (KafkaException failure) when (failure.Code != ErrorCode.RequestTimedOut)
        {
            Note(subject, failure, topic);
            return false;
        }
    }

    /// <summary>The chart allows no more replicas than brokers, so those that are missing will come.</summary>
    private void Note(string subject, KafkaException failure, string? topic = null)
    {
        bool willPass = failure.IsRetriable || failure.Code is ErrorCode.InvalidReplicationFactor or ErrorCode.ReassignmentInProgress
            or ErrorCode.TopicAlreadyExists or ErrorCode.InvalidPartitions;
        (willPass ? Postponed : Mistakes).Add($"{subject}: {failure.Message}");
        if (!willPass && topic is not null)
        {
            _refusedTopics.Add(topic);
        }
    }
}
