using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Metadata.Rules;

namespace Barnabas.Operations.Settings;

/// <summary>New values for some settings of a resource. <see cref="SettingsUpdate"/> says what they delete. Immutable.</summary>
/// <param name="Resource">A topic, a broker, or anything else that has settings.</param>
/// <param name="Values">Null removes a key, so that its default applies.</param>
internal sealed record SettingsChange(ConfigResource Resource, IReadOnlyCollection<KeyValuePair<string, string?>> Values)
{
    /// <exception cref="OperationException">A value is a mistake that brokers would accept.</exception>
    public void Check()
    {
        foreach (var (key, value) in Values.Where(static pair => pair.Key == Retention.Size || pair.Key == Retention.BrokerKeyOf(Retention.Size)))
        {
            if (long.TryParse(value, CultureInfo.InvariantCulture, out long size) && size < -1)
            {
                throw new OperationException($"{key} is {value}. Give a size, or -1 for no limit.");
            }
        }
    }

    public async Task ApplyAsync(IAdminClient admin, CancellationToken cancellation) =>
        (await SendAsync(admin, options: null, cancellation).ConfigureAwait(false)).EnsureSuccess();

    /// <summary>Has the cluster check the change without making it.</summary>
    public Task<Outcome<Done>> ValidateAsync(IAdminClient admin, CancellationToken cancellation) =>
        SendAsync(admin, new AlterationOptions { ValidateOnly = true }, cancellation);

    private async Task<Outcome<Done>> SendAsync(IAdminClient admin, AlterationOptions? options, CancellationToken cancellation)
    {
        var alterations = Values.Select(
            static pair => pair.Value is null ? ConfigAlteration.Delete(pair.Key) : ConfigAlteration.Set(pair.Key, pair.Value));
        Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> request = new() { [Resource] = [.. alterations] };
        return (await admin.IncrementalAlterConfigsAsync(request, options, cancellation).ConfigureAwait(false))[Resource];
    }
}
