using Barnabas.Broker.Configuration;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Credentials;

/// <summary>SCRAM credentials and delegation tokens.</summary>
internal sealed class CredentialsPart(NodeContext node, Func<MetadataImage> image) : NodePart
{
    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site)
    {
        var tokens = node.Configuration.TokenSettings;
        return
        [
            new DescribeUserScramCredentialsHandler(image),
            new AlterUserScramCredentialsHandler(site.Controller),
            new DescribeDelegationTokenHandler(image, tokens),
            new CreateDelegationTokenHandler(site.Controller, tokens),
            new RenewDelegationTokenHandler(site.Controller, tokens),
            new ExpireDelegationTokenHandler(site.Controller, tokens),
        ];
    }
}
