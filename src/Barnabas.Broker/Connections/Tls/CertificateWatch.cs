using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Parts;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tls;

/// <summary>Looks for renewed stores. It polls, because file events miss a swapped link further up in a path.</summary>
internal sealed class CertificateWatch(NodeContext node, NodeTls tls)
    : BackgroundPart(node.NewTasks(node.Logging.CreateLogger<NodeTls>()))
{
    public override Task StartAsync(CancellationToken cancellation)
    {
        var interval = TimeSpan.FromMilliseconds(node.Configuration.Get(TlsConfigs.SslReloadIntervalMs));
        Tasks.EveryOnThread("looking for renewed certificates", "certificates", interval, () =>
        {
            tls.ReloadChangedFiles();
            return Task.CompletedTask;
        });
        return Task.CompletedTask;
    }
}
