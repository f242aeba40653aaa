using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Features;
using AddressRange = Barnabas.Metadata.Security.AddressRange;

namespace Barnabas.Operations.Access;

/// <summary>
/// Adds ACLs and sets quotas. Brokers also store rules that apply to nobody, so each such mistake goes to a callback
/// before anything is sent. The callback warns, or throws to refuse the whole change. Thread-safe.
/// </summary>
internal sealed class AccessChanges(IAdminClient admin, CancellationToken cancellation)
{
    /// <summary>Why a quota would not apply to whom it seems to name; null if it would.</summary>
    public static string? MistakeIn(QuotaEntity entity, string defaultHint)
    {
        if ($"{entity.User?.Name}{entity.ClientId?.Name}{entity.Ip?.Name}".Contains('*'))
        {
            return $"In a quota, * is only a character. Name one user, client or address, or write {defaultHint} for everybody else.";
        }

        return entity.User?.Name?.StartsWith("User:", StringComparison.Ordinal) == true
            ? "Unlike an ACL, a quota names the user without User: in front."
            : null;
    }

    public async Task AddAclsAsync(IReadOnlyList<AclBinding> acls, AclMistakes mistakes, Action<AclBinding, string> onMistake)
    {
        mistakes.Report(acls, await AppliesRangesAsync(acls).ConfigureAwait(false), onMistake);

        // One request for all, because the first ACL of the cluster may take away the caller's right to add the others.
        foreach (var outcome in (await admin.CreateAclsAsync(acls, null, cancellation).ConfigureAwait(false)).Values)
        {
            outcome.EnsureSuccess();
        }
    }

    /// <summary>A null value removes a quota. <paramref name="defaultHint"/> is how the user names the default entity.</summary>
    public async Task AlterQuotasAsync(
        QuotaEntity entity, IReadOnlyDictionary<string, double?> values, string defaultHint, Action<string> onMistake)
    {
        if (values.Values.Any(static value => value is not null) && MistakeIn(entity, defaultHint) is { } mistake)
        {
            onMistake(mistake);
        }

        Dictionary<QuotaEntity, IReadOnlyDictionary<string, double?>> change = new() { [entity] = values };
        (await admin.AlterClientQuotasAsync(change, null, cancellation).ConfigureAwait(false))[entity].EnsureSuccess();
    }

    /// <summary>Whether some of the ACLs have a range as their host, and the cluster applies it. Older clusters may store one and ignore it.</summary>
    public async Task<bool> AppliesRangesAsync(IEnumerable<AclBinding> acls)
    {
        if (!acls.Any(static acl => AddressRange.Parse(acl.Host) is not null))
        {
            return false;
        }

        var features = await admin.DescribeFeaturesAsync(null, cancellation).ConfigureAwait(false);
        return features.Finalized.GetValueOrDefault(FeatureName.MetadataVersion).Highest >= MetadataVersion.FirstLevelWithAclRanges;
    }
}
