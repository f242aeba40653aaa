using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Broker.Backups;
using Barnabas.Protocol.Copying;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// The value of <c>barnabas.mirror</c> during the restore of a topic. It is the restore's only state: it says what to copy, and the
/// backup keeps it with the last point of each topic that the restore deletes. Release 0.7.0 names no point. Immutable.
/// </summary>
/// <param name="Cluster">The cluster in which the restore began.</param>
/// <param name="Source">The saved topic whose records keep their offsets.</param>
internal sealed partial record RestoreMark(string Cluster, Guid Source)
{
    /// <summary>The first of the points that are joined.</summary>
    public long? Since { get; init; }

    /// <summary>The only point that is copied.</summary>
    public long? Point { get; init; }

    /// <summary>The run that may delete or release the topic. It takes that right from any earlier run.</summary>
    public long? Holder { get; init; }

    /// <summary>Whether the topic has its own records, and waits to be replaced. Otherwise it is being filled.</summary>
    public bool IsHold { get; init; }

    /// <summary>The details follow the cluster's id.</summary>
    public MirrorSetting Setting => new MirrorSetting(
        MirrorSetting.Backup, Cluster + Part("since", Since) + Part("point", Point) + Part("run", Holder), Source).AsOriginalIf(IsHold);

    /// <summary>The mark of the topic that takes the place of a held one.</summary>
    public RestoreMark ForFilling => this with { Holder = null, IsHold = false };

    /// <summary>Returns null unless a restore holds or fills the topic.</summary>
    public static RestoreMark? Of(SavedTopic topic) => Parse(topic.Settings.GetValueOrDefault(MirrorSetting.Key));

    public static RestoreMark? Parse(string? value)
    {
        if (MirrorSetting.Parse(value) is not { SourceCluster: MirrorSetting.Backup } setting)
        {
            return null;
        }

        GroupCollection parts = Syntax().Match(setting.DestinationCluster).Groups;
        return new RestoreMark(parts["cluster"].Value, setting.SourceTopic)
        {
            Since = NumberOf("since"),
            Point = NumberOf("point"),
            Holder = NumberOf("run"),
            IsHold = setting.IsOriginal,
        };

        long? NumberOf(string name) => parts[name].Success ? long.Parse(parts[name].Value, CultureInfo.InvariantCulture) : null;
    }

    public override string ToString() => Setting.ToString();

    private static string Part(string name, long? number) => number is null ? "" : $"~{name}.{number}";

    [GeneratedRegex(
        @"^(?<cluster>.*?)(~since\.(?<since>[0-9]{1,18}))?(~point\.(?<point>[0-9]{1,18}))?(~run\.(?<run>[0-9]{1,18}))?(~original)?\z",
        RegexOptions.Singleline)]
    private static partial Regex Syntax();
}
