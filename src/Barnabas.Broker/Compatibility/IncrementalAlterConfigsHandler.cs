using Barnabas.Broker.Cluster;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.DynamicConfigs;
using Barnabas.Broker.Loggers;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Configs;

public sealed partial class IncrementalAlterConfigsHandler
{
    /// <summary>Creates a broker's handler that does not ask the running listeners whether they could apply a change.</summary>
    public IncrementalAlterConfigsHandler(
        BrokerIdentity identity,
        IActiveController controller,
        Func<MetadataImage> image,
        Func<BrokerConfiguration> configuration,
        LoggerConfigs loggers,
        TimeProvider time)
    {
        var check = new AlterationCheck(identity, image, configuration, loggers) { ErrorOf = static _ => null };
        _controller = controller;
        _alterer = new ConfigAlterer(check, configuration, loggers, time);
    }
}
