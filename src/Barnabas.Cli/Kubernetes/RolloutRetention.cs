using System.Globalization;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Declaring;

namespace Barnabas.Cli.Kubernetes;

/// <summary>
/// While pods restart one by one, a topic inherits the old defaults on some pods and the new defaults on others. These rules
/// keep such a mixture from deleting records that both releases keep. Pure.
/// </summary>
internal static class RolloutRetention
{
    /// <summary>Equals no pod's default policy, so that every pod waits.</summary>
    public const string MixedPolicies = "mixed";

    private const string MaxCompactionLag = "max.compaction.lag.ms";
    private const string Unlimited = "-1";
    private const long DefaultRetentionHours = 168;

    /// <summary>
    /// The topic settings that decide which records are deleted, each with the broker setting that it inherits. The maximum lag is
    /// among them because it must never be below the minimum.
    /// </summary>
    private static readonly Dictionary<string, string> BrokerKeys = Retention.Keys
        .Where(static key => Retention.BrokerKeyOf(key) is not null)
        .Select(static key => KeyValuePair.Create(key, Retention.BrokerKeyOf(key)!))
        .Append(KeyValuePair.Create(MaxCompactionLag, "log.cleaner.max.compaction.lag.ms"))
        .ToDictionary();

    public static bool DecidesDeletion(string key) => BrokerKeys.ContainsKey(key) || BrokerKeys.ContainsValue(key);

    public static string DefaultPolicyOf(Release release) =>
        Release.AsText(release.Config).GetValueOrDefault(BrokerKeys[Retention.Policy], "delete");

    public static bool InheritsPolicy(IReadOnlyDictionary<string, string> topicSettings) => !topicSettings.ContainsKey(Retention.Policy);

    /// <summary>
    /// The <see cref="AppliedDeclarations.DefaultPolicy"/> until a release has replaced all settings and pods. A value that
    /// has no effect under one release's policy could delete records under the other's.
    /// </summary>
    public static string PolicyDuring(Release release, string? before) =>
        before is null || before == DefaultPolicyOf(release) ? DefaultPolicyOf(release) : MixedPolicies;

    /// <summary>Whether a new default may take effect on pods that still have the other old defaults.</summary>
    public static bool MayApplyEarly(string brokerKey) => brokerKey != BrokerKeys[Retention.Policy];

    /// <summary>The settings that stand in for those of <paramref name="plan"/> until every pod has restarted.</summary>
    /// <param name="plan">The release's final settings.</param>
    /// <param name="config">The release's broker settings.</param>
    public static IEnumerable<(string Subject, string Key, string Value)> StandIns(SettingsPlan plan, Dictionary<string, string> config)
    {
        foreach (OwnedSetting setting in plan.Withdrawn.Where(static setting => setting.Before is null))
        {
            string brokerKey = BrokerKeys.GetValueOrDefault(setting.Key, setting.Key);
            if (BrokerKeys.ContainsValue(brokerKey))
            {
                // The longer value also ends a mistyped retention at the start of its rollback.
                string present = plan.ValueOf(setting.Subject, setting.Key)!;
                yield return (setting.Subject, setting.Key, Longer(present, DefaultOf(brokerKey, config)));
            }

            // One release's minimum may exceed the other's maximum, which the cluster would refuse.
            if (brokerKey == BrokerKeys[Retention.CompactionLag] || brokerKey == BrokerKeys[MaxCompactionLag])
            {
                yield return (setting.Subject, setting.Subject == SettingsPlan.Cluster ? BrokerKeys[MaxCompactionLag] : MaxCompactionLag, $"{long.MaxValue}");
            }
        }

        // A retention or compaction lag that has no effect under one release's policy must not meet the other release's policy.
        foreach (string topic in plan.Changes.Where(static change => change.Value.ContainsKey(Retention.Policy)).Select(static change => change.Key))
        {
            yield return (topic, Retention.Time, Unlimited);
            yield return (topic, Retention.Size, Unlimited);
            yield return (topic, Retention.CompactionLag, $"{long.MaxValue}");
            yield return (topic, MaxCompactionLag, $"{long.MaxValue}");
        }
    }

    private static string Longer(string present, long? next)
    {
        if (NumberOf(present) is not (>= 0 and var known) || next is null)
        {
            return present;
        }

        return next < 0 ? Unlimited : $"{Math.Max(known, next.Value)}";
    }

    private static long? DefaultOf(string brokerKey, Dictionary<string, string> config)
    {
        if (brokerKey == BrokerKeys[Retention.Time])
        {
            return Read(brokerKey)
                ?? Read("log.retention.minutes") * TimeSpan.MillisecondsPerMinute
                ?? (Read("log.retention.hours") ?? DefaultRetentionHours) * TimeSpan.MillisecondsPerHour;
        }

        return brokerKey == BrokerKeys[Retention.Size] ? Read(brokerKey) ?? -1 : Read(brokerKey);

        long? Read(string key) => NumberOf(config.GetValueOrDefault(key));
    }

    private static long? NumberOf(string? text) => long.TryParse(text, CultureInfo.InvariantCulture, out long number) ? number : null;
}
