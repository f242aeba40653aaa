using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;

namespace Barnabas.Broker.Lifecycle;

/// <summary>The handlers of all parts, in one table for the broker's listeners and one for the controller's. Immutable.</summary>
internal sealed class BrokerHandlers
{
    public BrokerHandlers(
        IReadOnlyList<NodePart> parts, INodeMetadata metadata, string interBrokerListener, Func<IApiHandler, IApiHandler> decorate)
    {
        Broker = new(Of(new(IsOfController: false, metadata.ActiveController, () => Broker!)).Select(decorate));
        Controller = new(metadata.LocalController is { } local ? Of(new(IsOfController: true, local, () => Controller!)).Where(IsOfControllers).Select(decorate) : []);

        IEnumerable<IApiHandler> Of(HandlerSite site) =>
            parts.SelectMany(part => part.HandlersFor(site)).Select(handler => WithQueries(handler, site));

        IApiHandler WithQueries(IApiHandler handler, HandlerSite site) => handler.Key == ApiKey.DescribeCluster
            ? new TaggedQueryHandler(handler, interBrokerListener, parts.SelectMany(part => part.QueriesFor(site)))
            : handler;
    }

    public HandlerTable Broker { get; }

    public HandlerTable Controller { get; }

    private static bool IsOfControllers(IApiHandler handler) => ApiTable.Find(handler.Key)!.Listeners.HasFlag(ApiListeners.Controller);
}
