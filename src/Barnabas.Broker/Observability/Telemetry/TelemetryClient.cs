using System.Globalization;
using System.Net;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Telemetry;

/// <summary>The sender of a telemetry request. Immutable.</summary>
/// <param name="InstanceId">The id that the request names, or the one that was just made for it.</param>
/// <param name="ClientId">The <c>client.id</c>.</param>
/// <param name="Connection">The connection on which the request arrived.</param>
/// <param name="Closed">Cancelled when that connection is closed.</param>
internal readonly record struct TelemetryClient(Guid InstanceId, string? ClientId, ClientConnection Connection, CancellationToken Closed)
{
    /// <summary>Instance ids are no secrets, so the principal is part of the key: a user cannot change the series of another, or have it throttled.</summary>
    public (Guid, string) Key => (InstanceId, Connection.PrincipalText);

    public static TelemetryClient Of(Guid instanceId, RequestContext context) =>
        new(instanceId, context.ClientId, context.Connection, context.ConnectionClosed);

    /// <summary>The value of a property by which subscriptions select clients; null if the client has none.</summary>
    public string? ValueOf(string property) => property switch
    {
        ClientSelector.InstanceId => KafkaUuid.ToText(InstanceId),
        ClientSelector.ClientId => ClientId,
        ClientSelector.SoftwareName => Connection.SoftwareName ?? "unknown",
        ClientSelector.SoftwareVersion => Connection.SoftwareVersion ?? "unknown",
        ClientSelector.SourceAddress => Connection.Host,
        ClientSelector.SourcePort => (Connection.Remote as IPEndPoint)?.Port.ToString(CultureInfo.InvariantCulture),
        _ => throw new ArgumentOutOfRangeException(nameof(property), property, "Clients have no such property."),
    };
}
