using System.Globalization;
using Barnabas.Client.Administration.Security;

namespace Barnabas.Operations.Declaring;

/// <summary>Plans client quotas as settings whose subjects are entities, such as <c>client-id=app,user=alice</c>. Pure.</summary>
internal static class QuotaPlan
{
    /// <summary>The name that stands for all without a quota of their own.</summary>
    public const string Default = "<default>";

    public static SettingsPlan Of(ClusterState state, OwnedSetting[] owned, Dictionary<string, Dictionary<string, string>> quotas)
    {
        // Unlike a topic's settings, quotas are taken back also if their entity is no longer named.
        Dictionary<string, Dictionary<string, string>> declared = new(quotas);
        Array.ForEach(owned, one => declared.TryAdd(one.Subject, []));
        return new SettingsPlan(subject => state.Quotas.GetValueOrDefault(subject) ?? [], owned, declared);
    }

    public static QuotaEntity EntityOf(string subject) => QuotaEntity.From(
        from part in subject.Split(',')
        let pair = part.Split('=')
        select (pair[0], pair[1] == Default ? null : Uri.UnescapeDataString(pair[1])));

    public static Dictionary<string, double?> AsNumbers(Dictionary<string, string?> values) => values.ToDictionary(
        static pair => pair.Key,
        static pair => pair.Value is null ? (double?)null : double.Parse(pair.Value, CultureInfo.InvariantCulture));

    public static string SubjectOf(IEnumerable<(string Type, string? Name)> parts) => string.Join(',', parts
        .Select(static part => $"{part.Type}={(part.Name is null ? Default : Uri.EscapeDataString(part.Name))}")
        .Order(StringComparer.Ordinal));

    public static Dictionary<string, string> AsText(IReadOnlyDictionary<string, double> values) =>
        values.ToDictionary(static pair => pair.Key, static pair => pair.Value.ToString(CultureInfo.InvariantCulture));
}
