using Barnabas.Differential.Tests.Nodes;

namespace Barnabas.Interop.Tests.Differential;

/// <summary>A process of Apache Kafka, as the differential tests see it.</summary>
internal sealed class ApacheNode(string version = "4.3") : Node
{
    private BrokerProcess? _process;

    public override bool IsApache => true;

    public override string Log => _process?.Log ?? "";

    public override Task StartAsync()
    {
        var kind = Enum.GetValues<BrokerKind>().First(kind => kind != BrokerKind.Barnabas && kind.Version() == version);
        _process = new BrokerProcess(kind, null, [.. Settings.Select(static setting => (setting.Key, setting.Value))]) { Port = Port };
        foreach (string key in ((string[])["default.replication.factor", "min.insync.replicas"]).Except(Settings.Keys))
        {
            // Responses would show these keys as set.
            _process.Unset(key);
        }

        return _process.StartAsync();
    }

    public override Task KillAsync() => _process is { IsAlive: true } ? _process.KillAsync() : Task.CompletedTask;

    public override async ValueTask DisposeAsync()
    {
        if (_process is not null)
        {
            await _process.DisposeAsync();
            _process = null;
        }

        await base.DisposeAsync();
    }
}
