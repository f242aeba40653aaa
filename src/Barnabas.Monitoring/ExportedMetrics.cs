using System.Diagnostics.Metrics;
using Barnabas.Broker.Authentication;
using Barnabas.Broker.Monitoring;
using Barnabas.Broker.Transactions;

namespace Barnabas.Monitoring;

/// <summary>Which instruments in the process a node exports, and under which names. Stateless.</summary>
internal static class ExportedMetrics
{
    public const string RuntimeMeter = "System.Runtime";

    /// <summary>Up-down counters are left out, because they are wrong for a listener that started after them. Gauges replace them.</summary>
    public static bool Exports(this NodeMonitor node, Instrument instrument) => instrument.Meter.Name == RuntimeMeter
        ? instrument.Name is "dotnet.process.cpu.time" or "dotnet.process.memory.working_set" or "dotnet.gc.pause.time"
        : node.Instruments.Owns(instrument.Meter) && instrument is not UpDownCounter<int>;

    public static bool IsCounter(Instrument instrument) => instrument is Counter<long> or ObservableCounter<long> or ObservableCounter<double>;

    /// <summary>Prefixes the domain and type of Kafka's MBean to names that lack them.</summary>
    public static string NameOf(Instrument instrument) => (instrument.Meter.Name, instrument.Name.ToLowerInvariant().Replace('-', '_')) switch
    {
        (AuthenticationMetrics.MeterName, var name) => $"kafka.server.socket_server_metrics.{name.Replace("_total", "")}",
        (TransactionMetrics.MeterName, var name) => name switch
        {
            "produceridcount" or "partitionswithlatetransactionscount" => $"kafka.server.replicamanager.{name}",
            "verificationtimems" or "verificationfailurerate" => $"kafka.server.addpartitionstotxnmanager.{name}",
            "unknowndestinationqueuesize" or "logappendretryqueuesize" => $"kafka.coordinator.transaction.transactionmarkerchannelmanager.{name}",
            _ => $"kafka.server.transaction_coordinator_metrics.{name}",
        },
        (_, var name) => name,
    };

    /// <summary>Follows OpenTelemetry's translation, so that a series has one name whether it is scraped or pushed.</summary>
    public static string PrometheusNameOf(Instrument instrument)
    {
        string unit = instrument.Unit switch
        {
            "By" => "_bytes",
            "s" => "_seconds",
            "ms" => "_milliseconds",
            _ => "",
        };
        return $"{NameOf(instrument).Replace('.', '_')}{unit}{(IsCounter(instrument) ? "_total" : "")}";
    }
}
