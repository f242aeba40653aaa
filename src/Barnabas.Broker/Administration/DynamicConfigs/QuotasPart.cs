using Barnabas.Broker.Parts;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>The quotas of users and client ids.</summary>
internal sealed class QuotasPart(NodeContext node, Func<MetadataImage> image) : NodePart
{
    /// <summary>The quota usage of this node's clients.</summary>
    public ClientQuotas Clients { get; } = new(image, node.Configuration.QuotaWindowNum, node.Configuration.QuotaWindowMs, node.Threads, node.Time);

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => [new DescribeClientQuotasHandler(image), new AlterClientQuotasHandler(site.Controller)];
}
