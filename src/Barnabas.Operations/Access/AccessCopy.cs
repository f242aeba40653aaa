using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Operations.Access;

/// <summary>
/// Adds one cluster's ACLs and quotas to another, and finds the SCRAM users that it lacks. Nothing is removed or overwritten.
/// For one use by one task.
/// </summary>
internal sealed class AccessCopy(AdminClient source, AdminClient destination, CancellationToken cancellation)
{
    private const string Missing = "missing";

    /// <summary>What differed between the clusters.</summary>
    public List<(string Kind, string Text, string State)> Entries { get; } = [];

    /// <summary>Sentences about all that is still missing, or could not be compared.</summary>
    public List<string> Errors { get; } = [];

    public async Task RunAsync(bool executes)
    {
        // ACLs come last, because they may take away the caller's own rights.
        await CompareAsync("SCRAM users", "DESCRIBE", ReadUsersAsync, (wanted, present) =>
        {
            string[] users = [.. wanted.Except(present)];
            Entries.AddRange(users.Select(static user => ("user", user, Missing)));
            Errors.AddRange(users.Length == 0 ? [] : ["Passwords cannot be copied: create the missing SCRAM users in the destination."]);
            return Task.CompletedTask;
        }).ConfigureAwait(false);
        await CompareAsync("quotas", "DESCRIBE_CONFIGS", ReadQuotasAsync, (wanted, present) => AddQuotasAsync(wanted, present, executes))
            .ConfigureAwait(false);
        await CompareAsync("ACLs", "DESCRIBE", ReadAclsAsync, (wanted, present) => AddAclsAsync(wanted, present, executes)).ConfigureAwait(false);
        if (Entries.Exists(static entry => entry is { Kind: not "user", State: Missing }))
        {
            Errors.Add("The destination lacks ACLs or quotas: --execute adds them.");
        }
    }

    private static string TextOf(AclBinding acl) =>
        $"{acl.Permission} {acl.Principal} from {acl.Host} to {acl.Operation} {acl.ResourceType} {acl.ResourceName} ({acl.PatternType})";

    private async Task CompareAsync<T>(string what, string right, Func<AdminClient, Task<T[]>> read, Func<T[], T[], Task> add)
    {
        string step = $"read the source's {what}";
        try
        {
            T[] wanted = await read(source).ConfigureAwait(false);
            step = $"read the destination's {what}";
            T[] present = await read(destination).ConfigureAwait(false);
            step = $"add {what} to the destination";
            right = right.Replace("DESCRIBE", "ALTER", StringComparison.Ordinal);
            await add(wanted, present).ConfigureAwait(false);
        }
        catch (KafkaException e)
        {
            Errors.Add($"Cannot {step}: {(e.Code == ErrorCode.ClusterAuthorizationFailed ? $"the user needs {right} on the cluster." : e.Message)}");
        }
    }

    private async Task<string[]> ReadUsersAsync(AdminClient admin) =>
    [
        .. from user in await admin.DescribeUserScramCredentialsAsync(null, null, cancellation).ConfigureAwait(false)
           from credential in user.Value.Value
           select $"{user.Key} (SCRAM-SHA-{(credential.Mechanism == ScramMechanism.Sha512 ? 512 : 256)})",
    ];

    private async Task<Quota[]> ReadQuotasAsync(AdminClient admin) =>
    [
        .. from entity in await admin.DescribeClientQuotasAsync(new QuotaFilter(), null, cancellation).ConfigureAwait(false)
           from quota in entity.Value
           select new Quota(entity.Key, quota.Key, quota.Value),
    ];

    private async Task<AclBinding[]> ReadAclsAsync(AdminClient admin)
    {
        try
        {
            return [.. await admin.DescribeAclsAsync(new AclFilter(), null, cancellation).ConfigureAwait(false)];
        }
        catch (KafkaException e) when (e.Code == ErrorCode.SecurityDisabled)
        {
            return [];
        }
    }

    private async Task AddQuotasAsync(Quota[] wanted, Quota[] present, bool executes)
    {
        var set = present.Select(static quota => (quota.Entity, quota.Key)).ToHashSet();
        var isSet = wanted.Except(present).ToLookup(quota => set.Contains((quota.Entity, quota.Key)));
        if (executes && isSet.Contains(false))
        {
            var changes = isSet[false].GroupBy(static quota => quota.Entity).ToDictionary(
                static entity => entity.Key,
                static IReadOnlyDictionary<string, double?> (entity) => entity.ToDictionary(static one => one.Key, static one => (double?)one.Value));
            (await destination.AlterClientQuotasAsync(changes, null, cancellation).ConfigureAwait(false)).EnsureSuccess();
        }

        Entries.AddRange(isSet[false].Select(quota => ("quota", $"{quota}", executes ? "copied" : Missing)));
        Entries.AddRange(isSet[true].Select(static quota => ("quota", $"{quota}", "another value here")));
    }

    private async Task AddAclsAsync(AclBinding[] wanted, AclBinding[] present, bool executes)
    {
        AclBinding[] missing = [.. wanted.Except(present)];
        if (executes && missing.Length > 0)
        {
            (await destination.CreateAclsAsync(missing, null, cancellation).ConfigureAwait(false)).EnsureSuccess();
        }

        Entries.AddRange(missing.Select(acl => ("ACL", TextOf(acl), executes ? "copied" : Missing)));
        Entries.AddRange(present.Except(wanted).Select(static acl => ("ACL", TextOf(acl), "only here")));
    }

    private sealed record Quota(QuotaEntity Entity, string Key, double Value)
    {
        public override string ToString() => string.Create(
            CultureInfo.InvariantCulture, $"{Key}={Value} for{Part("user", Entity.User)}{Part("client", Entity.ClientId)}{Part("IP", Entity.Ip)}");

        private static string Part(string kind, QuotaName? name) => name is null ? "" : $" {kind} {name}";
    }
}
