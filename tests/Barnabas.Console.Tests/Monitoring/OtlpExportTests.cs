using System.Collections.Concurrent;
using System.Net;
using Barnabas.Monitoring;
using Barnabas.Testing;
using Microsoft.Extensions.Logging;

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
