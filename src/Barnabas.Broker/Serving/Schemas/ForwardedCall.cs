using System.Net;
using Barnabas.Network.Security;

namespace Barnabas.Broker.Schemas;

/// <summary>A call of the REST API with its caller, on the way to the leader. Immutable.</summary>
internal sealed record ForwardedCall(KafkaPrincipal Principal, IPAddress Client, string Method, string Target, ReadOnlyMemory<byte> Body);
