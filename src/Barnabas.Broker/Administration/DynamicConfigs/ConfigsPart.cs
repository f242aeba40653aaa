using Barnabas.Broker.Configuration;
using Barnabas.Broker.Loggers;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Publishing;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>Dynamic configuration: keeps the node's own settings current, and describes and alters those of all resources.</summary>
internal sealed class ConfigsPart(NodeContext node, Func<MetadataImage> image) : NodePart
{
    private readonly LoggerConfigs _loggers = new(LoggerLevels.Of(node.Logging));

    public Func<IEnumerable<int>> Voters { get; init; } = static () => [];

    public override IEnumerable<IMetadataPublisher> Subscribers => [node.Current, new LongSettingWarnings(node.Logging.CreateLogger<LongSettingWarnings>())];

    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) =>
    [
        new DescribeConfigsHandler(node.Identity, image, Current, _loggers),
        new ListConfigResourcesHandler(image),
        new AlterConfigsHandler(site.Controller, AltererFor(site)),
        new IncrementalAlterConfigsHandler(site.Controller, AltererFor(site)),
    ];

    private ConfigAlterer AltererFor(HandlerSite site)
    {
        var check = new AlterationCheck(node.Identity, image, Current, _loggers)
        {
            IsOfController = site.IsOfController,
            ErrorOf = node.Current.ErrorOf,
            Voters = Voters,
        };
        return new ConfigAlterer(check, Current, _loggers, node.Time);
    }

    private BrokerConfiguration Current() => node.Current.Value;
}
