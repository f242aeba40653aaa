using System.Globalization;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Images;

namespace Barnabas.Cli.Kubernetes;

/// <summary>Plans client quotas as settings whose subjects are entities, such as <c>client-id=app,user=alice</c>. Pure.</summary>
internal static class QuotaPlan
{
    /// <summary>The name that stands for all without a quota of their own.</summary>
    public const string Default = "<default>";

    public static SettingsPlan Of(MetadataImage image, OwnedSetting[] owned, DeclaredQuota[] quotas)
    {
        // Unlike a topic's settings, quotas are taken back also if their entity is no longer named.
        var declared = owned.DistinctBy(static one => one.Subject)
            .ToDictionary(static one => one.Subject, static _ => new Dictionary<string, string>());
        foreach (DeclaredQuota quota in quotas)
        {
            string subject = SubjectOf(new QuotaEntity(NameOf(quota.User), NameOf(quota.ClientId), NameOf(quota.Ip)).Parts());
            declared.TryAdd(subject, []);
            foreach (var (key, value) in AsText(quota.Config))
            {
                declared[subject][key] = value;
            }
        }

        var present = image.ClientQuotas.Entities.ToDictionary(
            static entity => SubjectOf(entity.Key.Parts.Select(static part => (part.Key, part.Value))),
            static entity => AsText(entity.Value));
        return new SettingsPlan(subject => present.GetValueOrDefault(subject) ?? [], owned, declared);
    }

    public static QuotaEntity EntityOf(string subject) => QuotaEntity.From(
        from part in subject.Split(',')
        let pair = part.Split('=')
        select (pair[0], pair[1] == Default ? null : Uri.UnescapeDataString(pair[1])));

    public static Dictionary<string, double?> AsNumbers(Dictionary<string, string?> values) => values.ToDictionary(
        static pair => pair.Key,
        static pair => pair.Value is null ? (double?)null : double.Parse(pair.Value, CultureInfo.InvariantCulture));

    private static QuotaName? NameOf(string? name) => name is null ? default(QuotaName?) : new QuotaName(name == Default ? null : name);

    private static string SubjectOf(IEnumerable<(string Type, string? Name)> parts) => string.Join(',', parts
        .Select(static part => $"{part.Type}={(part.Name is null ? Default : Uri.EscapeDataString(part.Name))}")
        .Order(StringComparer.Ordinal));

    private static Dictionary<string, string> AsText(IReadOnlyDictionary<string, double> values) =>
        values.ToDictionary(static pair => pair.Key, static pair => pair.Value.ToString(CultureInfo.InvariantCulture));
}
