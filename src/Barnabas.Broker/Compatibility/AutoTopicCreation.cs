using Barnabas.Broker.Changes;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Topics;

public sealed partial class AutoTopicCreation
{
    /// <summary>Creates an instance that logs nothing.</summary>
    public AutoTopicCreation(IActiveController controller, Func<BrokerConfiguration> configuration, TimeProvider time)
        : this(controller, new ChangeLog(NullLogger.Instance), _ => Task.FromResult(configuration()), time, NullLogger.Instance)
    {
    }
}
