using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
using Barnabas.Metadata.Status;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Protects topics from a node's file, whose changes no controller can refuse. It remembers the limits that topics inherit on this
/// broker, also across a restart, and pauses the cleanup of the protected topics that would keep less under new ones. Runs on the
/// metadata loop, before the <see cref="PartitionPublisher"/>.
/// </summary>
internal sealed partial class InheritedLimits(CurrentConfiguration configuration, IDisk disk, string directory, ILogger logger)
    : IMetadataPublisher
{
    private const string FileName = ".inherited-limits";

    private readonly string _path = Path.Combine(directory, FileName);
    private Dictionary<string, string> _current = [];

    /// <summary>The last limits under which no protected topic kept less.</summary>
    private Dictionary<string, string>? _accepted;

    /// <summary>The topics whose cleanup is paused, each with the setting by which it would keep less.</summary>
    private Dictionary<string, string> _losses = [];
    private string? _saved;
    private volatile Problem? _problem;

    public void OnMetadataChange(MetadataChange change)
    {
        MetadataImage image = change.Image;
        bool hasNewDefaults = _accepted is null || change.Delta.Configurations?.ReconfiguresBrokers == true;
        if (!configuration.Value.IsBroker || (!hasNewDefaults && change.Delta is { Configurations: null, Topics: null }))
        {
            return;
        }

        bool protects = TopicRules.Of(image).ProtectsAny;
        _current = hasNewDefaults ? LimitsOf(configuration.Value) : _current;
        _accepted ??= protects && disk.FileExists(_path) ? Parse(disk.ReadText(_path)) : _current;

        // Only new defaults concern all topics. Otherwise the cost follows the change.
        IEnumerable<string> names = hasNewDefaults
            ? image.Topics.ById.Values.Select(static topic => topic.Name)
            : _losses.Keys.Union(NamesIn(change.Delta)).Where(name => image.Topics.Find(name) is not null);
        _losses = (protects ? names : []).Select(name => (name, Key: LossOf(name, image)))
            .Where(static one => one.Key is not null)
            .ToDictionary(static one => one.name, static one => one.Key!);
        Announce();
        _accepted = _losses.Count == 0 ? _current : _accepted;
        if (protects && change.Delta.Configurations is not null)
        {
            Save(string.Concat(_accepted.Select(static limit => $"{limit.Key}={limit.Value}\n")));
        }
    }

    public bool Pauses(string topic) => _losses.ContainsKey(topic);

    /// <summary>Thread-safe.</summary>
    public void Report(Inspection inspection)
    {
        if (_problem is { } problem)
        {
            inspection.Report(problem);
        }
    }

    private static IEnumerable<string> NamesIn(MetadataDelta delta) => (delta.Topics?.ChangedTopics.Values.Select(static topic => topic.Name) ?? [])
        .Concat(delta.Configurations?.ChangedResources.Select(static resource => resource.Name) ?? []);

    private static Dictionary<string, string> LimitsOf(BrokerConfiguration broker) => broker.TopicDefaults.Describe(defaultMinInSync: null)
        .Where(static entry => Retention.Keys.Contains(entry.Name))
        .Select(static entry => KeyValuePair.Create(entry.Name, entry.Value ?? ""))
        .Append(KeyValuePair.Create(Retention.LateRecords, $"{broker.Get(LogsConfigs.LogKeepLateRecords)}"))
        .ToDictionary();

    private static Dictionary<string, string> Parse(string text) => text.Split('\n')
        .Select(static line => line.Split('=', 2))
        .Where(static parts => parts.Length == 2)
        .ToDictionary(static parts => parts[0], static parts => parts[1]);

    /// <summary>A new node has no earlier limits, so its file must also keep as long as the rules demand.</summary>
    private string? LossOf(string topic, MetadataImage image)
    {
        TopicRules rules = TopicRules.Of(image);
        if (rules.ProtectorOf(topic) is null)
        {
            return null;
        }

        var now = new TopicShape(topic, 0, 0, image.Configurations.OfTopic(topic)) { Defaults = _current.GetValueOrDefault };
        string? least = IsRetentionSet() ? rules.LeastRetentionOf(topic) : null;
        return Retention.LossOf(now with { Defaults = _accepted!.GetValueOrDefault }, now)
            ?? Retention.LossOf(now with { Defaults = key => (key == Retention.Time ? least : null) ?? now.Defaults(key) }, now);
    }

    private bool IsRetentionSet() => configuration.Value.IsSet(LogsConfigs.LogRetentionMs)
        || configuration.Value.IsSet(LogsConfigs.LogRetentionMinutes)
        || configuration.Value.IsSet(LogsConfigs.LogRetentionHours);

    private void Announce()
    {
        if (_losses.Count == 0)
        {
            _problem = null;
            return;
        }

        string keys = string.Join(" and ", _losses.Values.Distinct().Order(StringComparer.Ordinal));
        Problem problem = ProblemKind.RetentionPaused.Of(
            $"A broker's default for {keys} would let protected topics keep less than before, or than their rule demands. "
            + "Their retention and compaction are paused, so the disks fill up.",
            "Correct the broker's file and restart it, or give each topic its own value with `barnabas topics set TOPIC KEY=VALUE`.");
        problem = problem with { Partitions = [.. _losses.Keys.Select(static name => new PartitionName(name))] };
        if (problem.Text != _problem?.Text)
        {
            LogPaused(problem.Text, problem.Affected, problem.Fix);
        }

        _problem = problem;
    }

    /// <summary>A full disk must not hold up the metadata, with which space is freed.</summary>
    private void Save(string text)
    {
        try
        {
            if (text != _saved)
            {
                disk.ReplaceFile(_path, text);
                _saved = text;
            }
        }
        catch (IOException failure)
        {
            LogNotSaved(_path, failure.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Problem} The topics are {Topics}. {Fix}")]
    private partial void LogPaused(string problem, string topics, string fix);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Could not write {Path}, and will try again at the next change of a setting: {Reason}")]
    private partial void LogNotSaved(string path, string reason);
}
