using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;
using Barnabas.Client.Sharing;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>Gives a share group the settings that the application wants, unless it has its own. Read-only after the start.</summary>
internal sealed class QueueSettings(IReadOnlyDictionary<string, string> declared, QueueInspector inspector, HandlingContext context)
{
    public const string ResetKey = "share.auto.offset.reset";
    private const string IsolationKey = "share.isolation.level";
    private const string BackoffKey = "share.release.backoff.ms";

    /// <summary>The default of <see cref="BackoffKey"/>, which the brokers list only where it is set.</summary>
    private const int UsualBackoffMs = 2000;

    /// <summary>Barnabas's defaults. With those of Apache Kafka, a queue would skip waiting jobs and run aborted ones.</summary>
    private static readonly Dictionary<string, string> Defaults = new() { [ResetKey] = "earliest", [IsolationKey] = "read_committed" };

    private readonly ConfigResource _group = ConfigResource.Group(context.Group);
    private readonly Dictionary<string, string> _applied = [];
    private Dictionary<string, string> _wanted = [];
    private Func<string, ConfigEntry?> _find = static _ => null;

    /// <summary>The value that was in effect when the service started; null if it is unknown.</summary>
    public string? this[string key] => _applied.GetValueOrDefault(key) ?? _find(key)?.Value;

    /// <summary>Where a new group should start, even if the service may not store that. Null leaves the start to the brokers.</summary>
    public string? Reset => OwnValue(ResetKey) ?? _wanted.GetValueOrDefault(ResetKey);

    /// <summary>Whether the brokers had <see cref="Reset"/> before the service started.</summary>
    public bool WasResetInEffect => _find(ResetKey)?.Value == Reset;

    public bool MayReadCommitted => this[IsolationKey] != "read_uncommitted";

    /// <summary>How long Barnabas waits before it offers a failed job for the second time.</summary>
    public TimeSpan FirstBackoff => this["share.release.backoff.mode"] == "off"
        ? TimeSpan.Zero
        : TimeSpan.FromMilliseconds(int.TryParse(this[BackoffKey], CultureInfo.InvariantCulture, out int ms) ? ms : UsualBackoffMs);

    /// <exception cref="KafkaException">Calling again may succeed.</exception>
    public async Task ApplyAsync(AdminClient admin, CancellationToken cancellation)
    {
        var described = (await admin.DescribeConfigsAsync([_group], cancellation: cancellation).ConfigureAwait(false))[_group];
        string? readError = RefusalOf(described.Error);
        if (described.IsSuccess)
        {
            _find = described.Value.Find;
        }

        var wanted = declared.UnionBy(Defaults.Where(pair => OwnValue(pair.Key) is null), static pair => pair.Key);

        // Only Barnabas reports its queues. It needs no help with the defaults, and the hidden settings may be the group's own.
        bool leavesDefaults = readError is not null && await inspector.StatusesAsync(cancellation).ConfigureAwait(false) is not null;
        _wanted = (leavesDefaults ? wanted.Except(Defaults) : wanted).ToDictionary();
        foreach (var (key, value) in _wanted.Where(pair => !string.Equals(this[pair.Key], pair.Value, StringComparison.OrdinalIgnoreCase)))
        {
            if ((readError ?? await SetAsync(admin, key, value, cancellation).ConfigureAwait(false)) is { } reason)
            {
                QueueLog.SettingNotApplied(context.Logger, $"{key}={value}", reason, $"--group {context.Group} --add-config {key}={value}");
            }
            else
            {
                _applied[key] = value;
                QueueLog.SettingApplied(context.Logger, key, value, context.Group);
            }
        }
    }

    /// <summary>A missing ACL is final here, because a service needs none on its group's settings.</summary>
    private static string? RefusalOf(KafkaException? error) =>
        error is { IsRetriable: true } or KafkaAuthenticationException ? throw error : error?.Message;

    private string? OwnValue(string key) => _find(key) is { Source: ConfigSource.DynamicGroup } own ? own.Value : null;

    /// <summary>Returns why the value was not set; null if it was.</summary>
    private async Task<string?> SetAsync(AdminClient admin, string key, string value, CancellationToken cancellation)
    {
        if (OwnValue(key) is { } own)
        {
            return $"The group has the value {own}.";
        }

        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> change = new() { [_group] = [ConfigAlteration.Set(key, value)] };
        return RefusalOf((await admin.IncrementalAlterConfigsAsync(change, cancellation: cancellation).ConfigureAwait(false))[_group].Error);
    }
}
