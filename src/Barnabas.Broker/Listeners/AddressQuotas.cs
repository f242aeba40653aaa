using System.Net;
using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Listeners;

/// <summary>The quota <c>connection_creation_rate</c> of each address (KIP-612). Written by the metadata loop, read by any thread.</summary>
internal sealed class AddressQuotas : IMetadataPublisher
{
    /// <summary>Stands for the default entity, because no peer has this address.</summary>
    private static readonly IPAddress Default = IPAddress.None;

    private volatile Dictionary<IPAddress, double> _rates = [];

    /// <summary>New connections per second; null for no limit.</summary>
    public double? RateOf(IPAddress address) => _rates is var rates && (rates.TryGetValue(address, out double rate) || rates.TryGetValue(Default, out rate)) ? rate : null;

    public void OnMetadataChange(MetadataChange change)
    {
        if (change.Delta.ClientQuotas is null)
        {
            return;
        }

        Dictionary<IPAddress, double> rates = [];
        foreach (var (entity, values) in change.Image.ClientQuotas.Entities)
        {
            if (entity.Parts is [("ip", var name)] && values.TryGetValue("connection_creation_rate", out double rate) && AddressOf(name) is { } address)
            {
                rates[address] = rate;
            }
        }

        _rates = rates;
    }

    /// <summary>Host names are not looked up, because the metadata loop must not wait for a name server.</summary>
    private static IPAddress? AddressOf(string? name) => name switch
    {
        null => Default,
        "localhost" => IPAddress.Loopback,
        _ => !IPAddress.TryParse(name, out IPAddress? address) ? null : address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address,
    };
}
