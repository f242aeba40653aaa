using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Authentication;

/// <summary>SASL logins on the node's listeners.</summary>
internal sealed class AuthenticationPart(NodeContext node, Func<MetadataImage> image) : NodePart
{
    public BrokerSasl Sasl { get; } = new(node.Options, node.Current) { Image = image };

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => [new SaslHandshakeHandler(), new SaslAuthenticateHandler()];

    public override void DeclareMetrics(Instruments instruments) => instruments.Adopt(Sasl.Meter);

    public override ValueTask DisposeAsync() => Sasl.DisposeAsync();
}
