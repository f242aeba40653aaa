using Barnabas.Differential.Tests.Access;
using Barnabas.Differential.Tests.Nodes;

namespace Barnabas.Interop.Tests.Differential;

/// <summary>A secured node of Apache Kafka 4.3.</summary>
public sealed class ApacheSecuredFixture : SecuredFixture
{
    private protected override Node CreateNode()
    {
        ApacheKafka.Require();
        return new ApacheNode();
    }
}
