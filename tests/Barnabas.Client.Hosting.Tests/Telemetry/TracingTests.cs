using System.Diagnostics;
using System.Text;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Hosting.Tests.Consuming;
using Barnabas.Client.Records;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Barnabas.Client.Hosting.Tests.Telemetry;

public sealed class TracingTests(Cluster cluster)
{
    private const string Foreign = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

    [Fact]
    public async Task A_record_carries_the_span_of_its_send_to_the_poll_and_to_the_handler()
    {
        string topic = await cluster.NewTopicAsync();
        using var spans = new Spans();
        using var source = new ActivitySource(nameof(Spans));
        using Activity request = source.StartActivity("request")!;
        request.TraceStateString = "vendor=1";
        await using (var producer = cluster.Kafka.CreateProducer<string, string>(new() { ClientId = "shop" }))
        {
            await producer.SendAsync(new(topic, "key", "four"));
            Assert.Same(request, Activity.Current);
        }

        request.Stop();

        var handled = new TaskCompletionSource<(ConsumerRecord<string, string> Record, Activity? Span)>(TaskCreationOptions.RunContinuationsAsynchronously);
        using IHost host = NewHost(topic, handled);
        await host.StartAsync().WaitAsync(Cluster.Bound);
        var (record, processing) = await handled.Task.WaitAsync(Cluster.Bound);
        await host.StopAsync().WaitAsync(Cluster.Bound);

        Activity send = await spans.NamedAsync("send " + topic), poll = await spans.NamedAsync("poll " + topic), process = await spans.NamedAsync("process " + topic);
        Assert.Equal((request.TraceId, request.SpanId), (send.TraceId, send.ParentSpanId));
        Assert.Equal((ActivityKind.Producer, ActivityKind.Client, ActivityKind.Consumer), (send.Kind, poll.Kind, process.Kind));
        ActivityContext carried = Assert.NotNull(record.TraceContext);
        Assert.Equal((send.TraceId, send.SpanId, "vendor=1"), (carried.TraceId, carried.SpanId, carried.TraceState));
        Assert.Equal(["traceparent", "tracestate"], record.Headers.Select(static header => header.Key).Order());
        Assert.All([poll, process], span => Assert.Equal(send.SpanId, Assert.Single(span.Links).Context.SpanId));
        Assert.Same(process, processing);
        Assert.Equal(
            [
                "messaging.client.id=shop", "messaging.destination.name=" + topic, "messaging.destination.partition.id=0", "messaging.kafka.message.key=key", "messaging.kafka.offset=0",
                "messaging.message.body.size=4", "messaging.operation.name=send", "messaging.operation.type=send", "messaging.system=kafka",
                "server.address=127.0.0.1", "server.port=" + cluster.Kafka.BootstrapServers.Split(',')[0].Split(':')[^1],
            ],
            Tags(send));
        Assert.Contains("messaging.operation.type=receive", Tags(poll));
        Assert.Contains("messaging.batch.message_count=1", Tags(poll));
        Assert.Contains("messaging.operation.type=process", Tags(process));
        Assert.Contains("messaging.consumer.group.name=" + topic, Tags(process));
    }

    [Fact]
    public async Task A_single_record_is_handled_in_a_span_that_links_to_its_send()
    {
        string topic = await cluster.NewTopicAsync();
        using var spans = new Spans();
        await cluster.Kafka.FillAsync(topic, 1);
        await using var service = new Instance(cluster.Kafka, topic);
        await service.StartAsync(Instance.Reading(topic), static (_, _) => Task.CompletedTask);

        Activity send = await spans.NamedAsync("send " + topic), process = await spans.NamedAsync("process " + topic);
        Assert.Equal(send.SpanId, Assert.Single(process.Links).Context.SpanId);
    }

    [Fact]
    public async Task The_handler_of_one_record_continues_the_trace_and_the_baggage_of_its_sender()
    {
        string topic = await cluster.NewTopicAsync();
        using var spans = new Spans();
        using var source = new ActivitySource(nameof(Spans));
        using (source.StartActivity("request")!.AddBaggage("tenant", "north"))
        {
            await cluster.Kafka.FillAsync(topic, 1);
        }

        await using var service = new Instance(cluster.Kafka, topic);
        await service.StartAsync(Instance.Reading(topic), static (_, _) => Task.CompletedTask);

        Activity send = await spans.NamedAsync("send " + topic), process = await spans.NamedAsync("process " + topic);
        Assert.Equal((send.TraceId, send.SpanId, "north"), (process.TraceId, process.ParentSpanId, process.GetBaggageItem("tenant")));
    }

    [Fact]
    public async Task The_fetch_and_the_handler_of_a_queue_have_spans_that_link_to_the_send()
    {
        string topic = await cluster.NewTopicAsync();
        using var spans = new Spans();
        await cluster.Kafka.ConfigureGroupAsync(topic, ("share.auto.offset.reset", "earliest"));
        await cluster.Kafka.FillAsync(topic, 1);
        HostApplicationBuilder builder = cluster.NewHost(("Kafka:group.id", topic));
        builder.Services.AddKafkaQueueService<string, string>(new() { Topics = [topic] }, builder.Configuration.GetSection("Kafka"))
            .Handle(static (_, _, _) => Task.CompletedTask);
        using IHost host = builder.Build();
        await host.StartAsync().WaitAsync(Cluster.Bound);

        Activity send = await spans.NamedAsync("send " + topic);
        Activity[] linked = [await spans.NamedAsync("poll " + topic), await spans.NamedAsync("process " + topic)];
        await host.StopAsync().WaitAsync(Cluster.Bound);

        Assert.All(linked, span => Assert.Equal(send.SpanId, Assert.Single(span.Links).Context.SpanId));
        Assert.All(linked, span => Assert.Contains("messaging.consumer.group.name=" + topic, Tags(span)));
    }

    [Fact]
    public async Task Span_of_a_send_says_why_it_failed()
    {
        string topic = await cluster.NewTopicAsync();
        using var spans = new Spans();
        await using var producer = cluster.Kafka.CreateProducer<string, string>(new() { MaxRequestSize = 1000 });
        await Assert.ThrowsAsync<KafkaException>(() => producer.SendAsync(new(topic, "key", new string('x', 2000))));

        Activity send = await spans.NamedAsync("send " + topic);
        Assert.Equal(ActivityStatusCode.Error, send.Status);
        Assert.Contains("error.type=10", Tags(send));
        Assert.Contains("max.request.size", send.StatusDescription);
    }

    [Fact]
    public async Task Span_of_a_send_with_a_callback_ends_before_the_callback()
    {
        string topic = await cluster.NewTopicAsync();
        using var spans = new Spans();
        await using var producer = cluster.Kafka.CreateProducer<string, string?>();
        var told = new TaskCompletionSource<Activity?>(TaskCreationOptions.RunContinuationsAsynchronously);
        producer.Send(new(topic, "key", null), (_, _) => told.SetResult(Activity.Current));

        Assert.Null(await told.Task.WaitAsync(Cluster.Bound));
        Assert.Contains("messaging.kafka.message.tombstone=True", Tags(await spans.NamedAsync("send " + topic)));
    }

    [Fact]
    public async Task Context_that_a_record_has_already_stays_and_is_linked_to()
    {
        string topic = await cluster.NewTopicAsync();
        using var spans = new Spans();
        var headers = new Headers().Add("traceparent", Encoding.UTF8.GetBytes(Foreign)).Add("own", [1]);
        await using var producer = cluster.Kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(topic, null, null, "key", "value", headers));

        Assert.Equal("b7ad6b7169203331", Assert.Single((await spans.NamedAsync("send " + topic)).Links).Context.SpanId.ToHexString());
        Assert.Equal(["traceparent", "own"], (await ReadAsync(topic)).Headers.Select(static header => header.Key));
    }

    [Fact]
    public async Task Headers_of_the_application_are_not_written_to()
    {
        string topic = await cluster.NewTopicAsync();
        using var spans = new Spans();
        var headers = new Headers().Add("own", [1]);
        await using var producer = cluster.Kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(topic, null, null, "key", "value", headers));

        Assert.Single(headers);
        Assert.Equal(["own", "traceparent"], (await ReadAsync(topic)).Headers.Select(static header => header.Key));
    }

    [Fact]
    public async Task Records_are_left_alone_where_nobody_listens()
    {
        string topic = await cluster.NewTopicAsync();
        using var request = new Activity("request");
        request.Start();
        await using var producer = cluster.Kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(topic, "key", "value"));

        var record = await ReadAsync(topic);
        Assert.Empty(record.Headers);
        Assert.Null(record.TraceContext);
    }

    [Fact]
    public async Task Context_that_cannot_be_read_is_none()
    {
        string topic = await cluster.NewTopicAsync();
        await using var producer = cluster.Kafka.CreateProducer<string, string>();
        await producer.SendAsync(new(topic, null, null, "key", "value", new Headers().Add("traceparent", [0xFF, 0x00]).Add("tracestate", null)));
        Assert.Null((await ReadAsync(topic)).TraceContext);
    }

    private static IEnumerable<string> Tags(Activity activity) => activity.TagObjects.Select(static tag => $"{tag.Key}={tag.Value}").Order(StringComparer.Ordinal);

    private IHost NewHost(string topic, TaskCompletionSource<(ConsumerRecord<string, string> Record, Activity? Span)> handled)
    {
        var builder = cluster.NewHost();
        builder.Services.AddKafkaDefaults(builder.Configuration.GetSection("Kafka"));
        builder.Services.AddSingleton(handled);
        builder.Services.AddKafkaConsumerService<string, string>(
            new() { Topics = [topic] }, options => options with { GroupId = topic, AutoOffsetReset = AutoOffsetReset.Earliest })
            .HandleBatches<Handler>();
        return builder.Build();
    }

    private async Task<ConsumerRecord<string, string>> ReadAsync(string topic)
    {
        await using var consumer = cluster.Kafka.CreateConsumer<string, string>();
        consumer.Assign([new(topic, 0)]);
        return Assert.Single(await consumer.PollAsync(Cluster.Bound));
    }

    private sealed class Handler(TaskCompletionSource<(ConsumerRecord<string, string> Record, Activity? Span)> handled) : IBatchHandler<string, string>
    {
        public Task HandleAsync(ConsumerRecords<string, string> records, CancellationToken cancellation)
        {
            handled.SetResult((records[0], Activity.Current));
            return Task.CompletedTask;
        }
    }
}
