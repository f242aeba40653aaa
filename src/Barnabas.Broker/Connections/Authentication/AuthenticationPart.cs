using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Authentication;

/// <summary>SASL logins on the node's listeners.</summary>
internal sealed class AuthenticationPart : BackgroundPart
{
    public AuthenticationPart(NodeContext node, Func<MetadataImage> image)
        : base(node.NewTasks(node.Logging.CreateLogger<BrokerSasl>()))
    {
        Sasl = new(node.Options, node.Current, Tasks) { Image = image, Audit = node.Audit };
        if (NodeLoginCheck.Of(node.Options, image) is { } login)
        {
            node.Checks.AddInstant("its login", login.Run);
        }
    }

    public BrokerSasl Sasl { get; }

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => [new SaslHandshakeHandler(), new SaslAuthenticateHandler()];

    public override void DeclareMetrics(Instruments instruments) => instruments.Adopt(Sasl.Meter);

    public override ValueTask DisposeAsync()
    {
        Sasl.Dispose();
        return ValueTask.CompletedTask;
    }
}
