using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Controllers;

/// <summary>A client's request to change the metadata, ready for the controller of this node and for any other. Immutable.</summary>
/// <param name="Request">What another node is sent.</param>
/// <param name="Decide">How this node decides.</param>
/// <param name="IsApplied">Whether an image shows what another node has answered.</param>
internal sealed record ControllerChange<TResponse>(
    IRequest<TResponse> Request, Func<Controller, ControllerContext, ControllerResult<TResponse>> Decide, Func<MetadataImage, TResponse, bool> IsApplied)
    where TResponse : class, IResponse, IMessageType<TResponse>, new();
