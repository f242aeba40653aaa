using System.Net;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Listeners;

/// <summary>
/// The quota <c>connection_creation_rate</c> of each address (KIP-612). Apache Kafka's controllers also accept a host name, which stands for all addresses that
/// it resolves to when the quotas change. Thread-safe.
/// </summary>
internal sealed partial class AddressQuotas(Threads threads, ILogger logger) : IMetadataPublisher
{
    private const string Key = "connection_creation_rate";

    /// <summary>Stands for the default entity, because no peer has this address.</summary>
    private static readonly IPAddress Default = IPAddress.None;

    private readonly Lock _gate = new();
    private volatile Dictionary<IPAddress, double> _rates = [];

    // Guarded by the lock.
    private (string? Name, double Rate)[] _quotas = [];
    private Dictionary<string, IPAddress[]> _hosts = [];
    private Action<Action>? _lookups;

    /// <summary>New connections per second; null for no limit.</summary>
    public double? RateOf(IPAddress address) => _rates is var rates && (rates.TryGetValue(address, out double rate) || rates.TryGetValue(Default, out rate)) ? rate : null;

    public void OnMetadataChange(MetadataChange change)
    {
        if (change.Delta.ClientQuotas?.Changes.Keys.Any(static entity => entity.Parts is [("ip", _)]) == true)
        {
            Replace([.. change.Image.ClientQuotas.Index.Addresses
                .Where(static address => address.Value.Values.ContainsKey(Key))
                .Select(static address => (address.Key.Name, address.Value.Values[Key]))]);
        }
    }

    /// <summary>Quotas of addresses apply at once. New host names follow later, because the metadata loop must not wait for a name server.</summary>
    public void Replace((string? Name, double Rate)[] quotas)
    {
        lock (_gate)
        {
            if (quotas.SequenceEqual(_quotas))
            {
                return;
            }

            _quotas = quotas;
            Publish();
            string[] names = [.. quotas.Where(static quota => AddressOf(quota.Name) is null).Select(static quota => quota.Name!)];
            if (names.Length > 0)
            {
                (_lookups ??= threads.Pool("quota hosts", static () => 1))(() => Learn(names.ToDictionary(static name => name, LookUp)));
            }
        }
    }

    private static IPAddress? AddressOf(string? name) =>
        name is null ? Default : !IPAddress.TryParse(name, out IPAddress? address) ? null : address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    private IPAddress[] LookUp(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host);
        }
        catch (Exception e)
        {
            // An exception that escaped from this thread would stop the process.
            LogUnknownHost(logger, host, e.Message);
            return [];
        }
    }

    private void Learn(Dictionary<string, IPAddress[]> hosts)
    {
        lock (_gate)
        {
            _hosts = hosts;
            Publish();
        }
    }

    /// <summary>The quota of an address overrides that of its host. Called under the lock.</summary>
    private void Publish()
    {
        Dictionary<IPAddress, double> rates = [];
        foreach (var (name, rate) in _quotas)
        {
            if (AddressOf(name) is { } address)
            {
                rates[address] = rate;
            }
            else
            {
                Array.ForEach(_hosts.GetValueOrDefault(name!, []), found => rates.TryAdd(found, rate));
            }
        }

        _rates = rates;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The connection_creation_rate of {Host} has no effect, because the name cannot be resolved ({Reason}): set it for an IP address instead")]
    private static partial void LogUnknownHost(ILogger logger, string host, string reason);
}
