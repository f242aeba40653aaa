using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Controllers;

/// <summary>A client's request to change the metadata, in the forms needed for both a local and a remote controller. Immutable.</summary>
/// <param name="Request">The request for a remote controller.</param>
/// <param name="Decide">Makes the decision on the local controller.</param>
/// <param name="IsApplied">Whether an image reflects a remote controller's response.</param>
internal sealed record ControllerChange<TResponse>(
    IRequest<TResponse> Request, Func<Controller, ControllerContext, ControllerResult<TResponse>> Decide, Func<MetadataImage, TResponse, bool> IsApplied)
    where TResponse : class, IResponse, IMessageType<TResponse>, new();
