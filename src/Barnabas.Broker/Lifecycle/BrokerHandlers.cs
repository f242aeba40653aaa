using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;

namespace Barnabas.Broker.Lifecycle;

/// <summary>The handlers of all parts, in one table for the broker's listeners and one for the controller's. Immutable.</summary>
internal sealed class BrokerHandlers
{
    public BrokerHandlers(IReadOnlyList<NodePart> parts, INodeMetadata metadata, Func<IApiHandler, IApiHandler> decorate)
    {
        Broker = new(Of(new(IsOfController: false, metadata.ActiveController, () => Broker!)).Select(decorate));
        Controller = new(metadata.LocalController is { } local ? Of(new(IsOfController: true, local, () => Controller!)).Where(IsOfControllers).Select(decorate) : []);

        IEnumerable<IApiHandler> Of(HandlerSite site) => parts.SelectMany(part => part.HandlersFor(site));
    }

    public HandlerTable Broker { get; }

    public HandlerTable Controller { get; }

    private static bool IsOfControllers(IApiHandler handler) => ApiTable.Find(handler.Key)!.Listeners.HasFlag(ApiListeners.Controller);
}
