using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming.Polling;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>Gives a share group the settings that the application wants, unless it has its own. Read-only after the start.</summary>
internal sealed class QueueSettings(IReadOnlyDictionary<string, string> wanted, HandlingContext context)
{
    private readonly ConfigResource _group = ConfigResource.Group(context.Group);
    private readonly Dictionary<string, string> _applied = [];
    private Func<string, ConfigEntry?> _find = static _ => null;

    /// <summary>Why the group's settings are unknown; null if they have been read.</summary>
    public string? ReadError { get; private set; }

    /// <summary>The value that was in effect when the service started; null if it is unknown.</summary>
    public string? this[string key] => _applied.GetValueOrDefault(key) ?? _find(key)?.Value;

    public bool HasChanged(string key) => _applied.ContainsKey(key);

    /// <exception cref="KafkaException">Calling again may succeed.</exception>
    public async Task ApplyAsync(AdminClient admin, CancellationToken cancellation)
    {
        var described = (await admin.DescribeConfigsAsync([_group], cancellation: cancellation).ConfigureAwait(false))[_group];
        ReadError = RefusalOf(described.Error);
        if (described.IsSuccess)
        {
            _find = described.Value.Find;
        }

        foreach (var (key, value) in wanted.Where(pair => !string.Equals(this[pair.Key], pair.Value, StringComparison.OrdinalIgnoreCase)))
        {
            if ((ReadError ?? await SetAsync(admin, key, value, cancellation).ConfigureAwait(false)) is { } reason)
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

    /// <summary>Returns why the value was not set; null if it was.</summary>
    private async Task<string?> SetAsync(AdminClient admin, string key, string value, CancellationToken cancellation)
    {
        if (_find(key) is { Source: ConfigSource.DynamicGroup } own)
        {
            return $"The group has the value {own.Value}.";
        }

        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> change = new() { [_group] = [ConfigAlteration.Set(key, value)] };
        return RefusalOf((await admin.IncrementalAlterConfigsAsync(change, cancellation: cancellation).ConfigureAwait(false))[_group].Error);
    }
}
