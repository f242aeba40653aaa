using System.Collections.Concurrent;
using System.Net;
using Barnabas.Monitoring;
using Barnabas.Testing;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.WebConsole.Tests.Monitoring;

public sealed class OtlpExportTests
{
    [Fact]
    public async Task Pushing_goes_on_after_an_unexpected_exception()
    {
        string url = $"http://127.0.0.1:{Ports.Next()}/";
        using HttpListener collector = new() { Prefixes = { url } };
        collector.Start();
        await using var kafka = await KafkaCluster.StartAsync(("barnabas.metrics.otlp.endpoint", url));
        FailingOnce log = new();
        await using var export = new OtlpExport(kafka.Broker, kafka.Time, log);

        for (int push = 0; push < 2; push++)
        {
            kafka.Time.Advance(kafka.Broker.Monitor.Configuration.Monitoring.OtlpInterval);
            var response = (await collector.GetContextAsync().WaitAsync(TimeSpan.FromSeconds(30))).Response;
            response.StatusCode = (int)HttpStatusCode.BadRequest;
            response.Close();
        }

        await Wait.UntilAsync(() => Task.FromResult(log.Levels.Count == 3));
        Assert.Equal([LogLevel.Warning, LogLevel.Error, LogLevel.Warning], log.Levels);
        collector.Close();
    }

    [Fact]
    public async Task A_collector_on_loopback_is_called_directly()
    {
        using var proxy = new CompanyProxy();
        string url = $"http://127.0.0.1:{Ports.Next()}/";
        using HttpListener collector = new() { Prefixes = { url } };
        collector.Start();
        await using var kafka = await KafkaCluster.StartAsync(("barnabas.metrics.otlp.endpoint", url));
        await using var export = new OtlpExport(kafka.Broker, kafka.Time, NullLogger.Instance);

        kafka.Time.Advance(kafka.Broker.Monitor.Configuration.Monitoring.OtlpInterval);
        (await collector.GetContextAsync().WaitAsync(TimeSpan.FromSeconds(30))).Response.Close();

        Assert.Empty(proxy.Requests);
        collector.Close();
    }

    [Fact]
    public async Task The_warning_names_the_proxy_without_its_password()
    {
        using var proxy = new CompanyProxy { Response = (403, "") };
        await using var kafka = await KafkaCluster.StartAsync(("barnabas.metrics.otlp.endpoint", "http://collector.invalid"));
        LogLines log = new();
        await using var export = new OtlpExport(kafka.Broker, kafka.Time, log.CreateLogger("export"));

        kafka.Time.Advance(kafka.Broker.Monitor.Configuration.Monitoring.OtlpInterval);
        await Wait.UntilAsync(() => Task.FromResult(log.ToString().Contains("does not accept the metrics", StringComparison.Ordinal)));

        proxy.AssertIsNamedIn(log.ToString());
    }

    private sealed class FailingOnce : ILogger
    {
        public ConcurrentQueue<LogLevel> Levels { get; } = new();

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            Levels.Enqueue(logLevel);
            if (Levels.Count == 1)
            {
                throw new InvalidOperationException("A defect.");
            }
        }
    }
}
