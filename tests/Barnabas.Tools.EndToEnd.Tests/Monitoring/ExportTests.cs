using System.Net;
using System.Text;
using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Monitoring;

/// <summary>The executable, as probes, scrapers and collectors see it.</summary>
public sealed class ExportTests : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("barnabas-export-").FullName;

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    public async Task A_controller_answers_probes_and_scrapes_and_pushes_to_a_collector()
    {
        var (quorum, web, otlp) = (Ports.Next(), Ports.Next(), Ports.Next());
        using var collector = new HttpListener { Prefixes = { $"http://127.0.0.1:{otlp}/" } };
        collector.Start();
        string file = Path.Combine(_data, "controller.properties");
        await File.WriteAllTextAsync(file, $"""
            node.id=1
            process.roles=controller
            listeners=CONTROLLER://127.0.0.1:{quorum}
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@127.0.0.1:{quorum}
            log.dirs={_data}/logs
            barnabas.http.listener=127.0.0.1:{web}
            barnabas.metrics.token=sesame
            barnabas.metrics.otlp.endpoint=http://127.0.0.1:{otlp}
            barnabas.metrics.otlp.interval.ms=200
            """);
        (await OurTool.RunAsync("storage", $"format --config {file} --cluster-id 4L6g3nShT-eMCtK--X86sw")).Succeeded();
        await using var node = RealTool.Start("server", "start", file);
        await node.SeeAsync("Barnabas listens on");

        var push = await collector.GetContextAsync().WaitAsync(TimeSpan.FromMinutes(1));
        using var body = new StreamReader(push.Request.InputStream, Encoding.Latin1);
        Assert.Equal(("/v1/metrics", "application/x-protobuf"), (push.Request.RawUrl, push.Request.ContentType));
        Assert.Contains("kafka.controller.kafkacontroller.activecontrollercount", await body.ReadToEndAsync());
        collector.Close();
        await node.SeeAsync("does not accept the metrics");

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://127.0.0.1:{web}") };
        Assert.Equal("ok\n", await http.GetStringAsync("/health/live"));
        Assert.Equal("ok\n", await http.GetStringAsync("/health/ready"));
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("/metrics")).StatusCode);
        http.DefaultRequestHeaders.Authorization = new("Bearer", "sesame");
        Assert.Contains("\nkafka_controller_kafkacontroller_activecontrollercount 1\n", await http.GetStringAsync("/metrics"));
        node.Terminate();
        Assert.DoesNotContain("sesame", (await node.EndAsync()).Succeeded().Out);
    }
}
