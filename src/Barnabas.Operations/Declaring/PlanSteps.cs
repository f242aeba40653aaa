using System.Security.Cryptography;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;

namespace Barnabas.Operations.Declaring;

/// <summary>Sends the changes of a <see cref="ClusterPlan"/> in batches. Each step returns whether all of its changes succeeded.</summary>
/// <param name="admin">The client.</param>
/// <param name="plan">The changes.</param>
/// <param name="report">Is told of each change, with its failure or null.</param>
/// <param name="cancellation">Ends a step.</param>
internal sealed class PlanSteps(IAdminClient admin, ClusterPlan plan, Action<Subject, KafkaException?> report, CancellationToken cancellation)
{
    /// <summary>A controller writes at most 10,000 records for one request.</summary>
    private const int RecordsPerRequest = 5000, ItemsPerRequest = 500;

    /// <summary>Stands for the brokers' default.</summary>
    private const int AssumedPartitions = 50;

    /// <summary>Only for the steps that change rules, topics and quotas. Kafka's other requests cannot validate.</summary>
    public AlterationOptions? Options { get; init; }

    /// <summary>One by one, so that a refused rule holds up no other.</summary>
    public Task<bool> ChangeRulesAsync() => SendAsync(
        plan.Rules.Chunk(1),
        rule => admin.IncrementalAlterConfigsAsync(Alterations([(ConfigResource.AllBrokers, rule)]), Options, cancellation),
        static (rule, _) => Subject.Rule(rule[0].Key));

    public Task<bool> ChangeTopicSettingsAsync() => SendAsync(
        Batches(plan.TopicSettings, static topic => topic.Value.Count),
        topics => admin.IncrementalAlterConfigsAsync(
            Alterations(topics.Select(static topic => (ConfigResource.Topic(topic.Key), topic.Value.ToArray()))), Options, cancellation),
        static (_, resource) => Subject.Topic(resource.Name));

    public Task<bool> CreateTopicsAsync() => SendAsync(
        Batches(plan.NewTopics, static topic => 1 + topic.Configs.Count + (topic.Partitions ?? AssumedPartitions)),
        topics => admin.CreateTopicsAsync(topics, Options, cancellation),
        static (_, name) => Subject.Topic(name));

    public Task<bool> GrowTopicsAsync() => SendAsync(
        Batches(plan.GrownTopics, static topic => topic.Partitions!.Value),
        topics => admin.CreatePartitionsAsync(
            topics.ToDictionary(static topic => topic.Name, static topic => new NewPartitions(topic.Partitions!.Value)), Options, cancellation),
        static (_, name) => Subject.Topic(name));

    public Task<bool> ChangeQuotasAsync() => SendAsync(
        plan.Quotas.Changes.Chunk(ItemsPerRequest),
        quotas => admin.AlterClientQuotasAsync(
            quotas.ToDictionary(
                static quota => QuotaPlan.EntityOf(quota.Key), static IReadOnlyDictionary<string, double?> (quota) => QuotaPlan.AsNumbers(quota.Value)),
            Options,
            cancellation),
        static (_, entity) => Subject.Quota(QuotaPlan.SubjectOf(entity.Parts())));

    /// <summary>The cluster's own ACLs go together, because the first may take away the caller's right to add the others.</summary>
    public Task<bool> AddAclsAsync() => SendAsync(
        plan.NewAcls.OrderBy(static acl => (acl.ResourceType != AclResourceType.Cluster, acl.Permission != AclPermission.Deny)).Chunk(RecordsPerRequest),
        acls => admin.CreateAclsAsync(acls, null, cancellation),
        static (_, acl) => Subject.Acl(acl));

    /// <summary>Denials go last, so that nobody gains a right in between.</summary>
    public Task<bool> WithdrawAclsAsync() => SendAsync(
        plan.WithdrawnAcls.OrderBy(static acl => acl.Permission == AclPermission.Deny).Chunk(ItemsPerRequest),
        async acls =>
        {
            var deleted = await admin.DeleteAclsAsync(acls.Select(FilterOf), null, cancellation).ConfigureAwait(false);
            return new Outcomes<AclBinding, Done>(
                from acl in acls
                let outcome = deleted[FilterOf(acl)]
                let error = outcome.Error ?? outcome.Value.Select(static match => match.Error).FirstOrDefault(static error => error is not null)
                select KeyValuePair.Create(acl, error is null ? new Outcome<Done>(default(Done)) : new Outcome<Done>(error)));
        },
        static (_, acl) => Subject.Acl(acl));

    public Task<bool> SetPasswordsAsync() => AlterUsersAsync(plan.NewCredentials.Select(static one =>
        ScramAlteration.Upsert(one.Name, one.Mechanism, one.User.Password ?? RandomNumberGenerator.GetHexString(64), one.Iterations)));

    public Task<bool> WithdrawUsersAsync() =>
        AlterUsersAsync(plan.WithdrawnCredentials.Select(static one => ScramAlteration.Delete(one.Name, one.Mechanism)));

    private static IEnumerable<T[]> Batches<T>(IEnumerable<T> items, Func<T, int> recordsOf)
    {
        List<T> batch = [];
        long records = 0;
        foreach (T item in items)
        {
            if (batch.Count == ItemsPerRequest || (batch.Count > 0 && records + recordsOf(item) > RecordsPerRequest))
            {
                yield return [.. batch];
                batch.Clear();
                records = 0;
            }

            batch.Add(item);
            records += recordsOf(item);
        }

        if (batch.Count > 0)
        {
            yield return [.. batch];
        }
    }

    private static Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> Alterations(
        IEnumerable<(ConfigResource Resource, KeyValuePair<string, string?>[] Values)> changes) => changes.ToDictionary(
        static change => change.Resource,
        static IReadOnlyCollection<ConfigAlteration> (change) => Array.ConvertAll(
            change.Values, static pair => pair.Value is null ? ConfigAlteration.Delete(pair.Key) : ConfigAlteration.Set(pair.Key, pair.Value)));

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

    /// <summary>A request may name each user only once.</summary>
    private Task<bool> AlterUsersAsync(IEnumerable<ScramAlteration> alterations) => SendAsync(
        alterations.GroupBy(static one => one.Mechanism).SelectMany(static alike => alike.Chunk(ItemsPerRequest)),
        users => admin.AlterUserScramCredentialsAsync(users, null, cancellation),
        static (_, user) => Subject.User(user));

    private async Task<bool> SendAsync<T, TKey, TValue>(
        IEnumerable<T[]> batches, Func<T[], Task<Outcomes<TKey, TValue>>> send, Func<T[], TKey, Subject> subjectOf)
        where TKey : notnull
    {
        bool hasSucceeded = true;
        foreach (T[] batch in batches)
        {
            foreach (var (key, outcome) in await send(batch).ConfigureAwait(false))
            {
                hasSucceeded &= outcome.IsSuccess;
                report(subjectOf(batch, key), outcome.Error);
            }
        }

        return hasSucceeded;
    }
}
