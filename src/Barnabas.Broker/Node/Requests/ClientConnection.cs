using System.Net;
using Barnabas.Memory;
using Barnabas.Metadata.Security;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>What the broker knows about an open client connection. Only the connection's receive loop changes it.</summary>
internal sealed class ClientConnection(string listenerName, EndPoint? remote)
{
    private string? _memoryOwner;

    /// <summary>The timestamp of the last request if that was ApiVersions, or else null.</summary>
    private long? _versionsAskedAt;

    public string ListenerName { get; } = listenerName;

    public EndPoint? Remote { get; } = remote;

    /// <summary>The client's address in the form that Kafka uses for group members: after a slash and without a port.</summary>
    public string RemoteHost => field ??= $"/{Host}";

    /// <summary>The client's address; loopback for a client in this process.</summary>
    internal IPAddress Address => Remote is IPEndPoint { Address: var address } ? address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address : IPAddress.Loopback;

    /// <inheritdoc cref="AddressRange.HostOf"/>
    internal string Host => field ??= AddressRange.HostOf(Address);

    /// <summary>Who the client is.</summary>
    internal KafkaPrincipal Principal
    {
        get;
        set
        {
            if (!ReferenceEquals(field, value))
            {
                (field, PrincipalText) = (value, value.ToString());
                _memoryOwner = null;
            }
        }
    } = KafkaPrincipal.Anonymous;

    /// <summary>The principal as ACLs name it, kept so that a check allocates nothing.</summary>
    internal string PrincipalText { get; private set; } = KafkaPrincipal.Anonymous.ToString();

    /// <summary>Whose share of the memory budget the client uses.</summary>
    internal string MemoryOwner => _memoryOwner ??= MemoryOwners.Of(PrincipalText, Address);

    /// <summary>The security protocol of the listener.</summary>
    internal SecurityProtocol Protocol { get; init; }

    /// <summary>Administrators' tools describe groups, and consumers do not.</summary>
    internal bool HasDescribedGroups { get; set; }

    /// <summary>Such a client may be waiting for a deletion when it asks for a deleted topic.</summary>
    internal bool HasDeletedTopics { get; set; }

    /// <summary>A producer that asks for a deleted topic wants to write to it, and is not waiting for the deletion.</summary>
    internal bool HasProduced { get; set; }

    /// <summary>The client id of the last request. The next one nearly always has the same id and can reuse the string.</summary>
    public string? LastClientId { get; set; }

    internal RecentNames Names => field ??= new RecentNames();

    /// <summary>The name of the client's software, which clients send from ApiVersions v3 on (KIP-511).</summary>
    public string? SoftwareName { get; set; }

    public string? SoftwareVersion { get; set; }

    /// <summary>
    /// The time from ApiVersions until the next request, which a client sends only when it has the response; 0 until then.
    /// </summary>
    internal long RoundTripMs { get; private set; }

    internal void OnRequest(ApiKey? key, TimeProvider time)
    {
        if (_versionsAskedAt is { } askedAt)
        {
            RoundTripMs = (long)time.GetElapsedTime(askedAt).TotalMilliseconds;
        }

        _versionsAskedAt = key == ApiKey.ApiVersions ? time.GetTimestamp() : null;
    }
}
