namespace Barnabas.Samples.EndToEnd.Tests.Releases;

/// <summary>The programs of <see cref="ReleaseRun"/>. Each prints a step's name to standard error before that step's warnings.</summary>
internal static class ReleasePrograms
{
    /// <summary>Sends one value to the topic of each step.</summary>
    public const string Serializing = """
        using System.Text.Json;
        using System.Text.Json.Serialization;
        using Barnabas.Client.Producing;
        using Barnabas.Client.Serialization;

        var user = new User(7, "Köln <ann>", "secret");
        await Send("string", "Köln");
        await Send("long", -7L);
        await Send("double", 1.5);
        await Send("guid", new Guid("00112233-4455-6677-8899-aabbccddeeff"));
        await Json("json", user);
        await Json("json-web", new { When = DateTime.UnixEpoch, Day = DayOfWeek.Monday, Sum = 1.50m, None = (int?)null }, JsonSerializerOptions.Web);
        await Json<Entity>("json-base-class", user);
        await Json<Event>("json-abstract-class", user);
        await Json<IMarker>("json-empty-interface", user);
        await Json<IPublicUser>("json-interface", user);
        await Json("json-nested-interface", new { Users = new IPublicUser[] { user } });
        await Json<IWholeUser>("json-derived-type", user);

        Task Json<T>(string step, T value, JsonSerializerOptions? options = null) => Send(step, value, Serializers.Json<T>(options));

        async Task Send<T>(string step, T value, ISerializer? serializer = null)
        {
            Console.Error.WriteLine($"# {step}");
            await using var producer = new KafkaProducer<string, T>(new ProducerOptions { BootstrapServers = args[0], ValueSerializer = serializer });
            await producer.SendAsync(new(step, "key", value));
        }

        interface IMarker;

        interface IPublicUser { int Id { get; } }

        [JsonDerivedType(typeof(User))]
        interface IWholeUser : IPublicUser;

        abstract record Event(int Id);

        record Entity(int Id, string Name) : Event(Id);

        record User(int Id, string Name, string Hash) : Entity(Id, Name), IMarker, IWholeUser;
        """;

    /// <summary>Records fail before they reach the buffer. The topic of each step gets what the program has noticed.</summary>
    public const string Sending = """
        using Barnabas.Client.Consuming;
        using Barnabas.Client.Errors;
        using Barnabas.Client.Producing;
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Hosting;

        await using var reports = new KafkaProducer<string, string>(new ProducerOptions { BootstrapServers = args[0] });
        await reports.SendAsync(new("input", "key", "order"));

        // The broker would create a missing topic, but not a missing partition.
        await Step("send-missing", args[0], producer => Job(producer, new("input", 9, null, "key", "invoice"), null));
        await Step("send-with-callback", args[0], producer => Job(producer, new("input", 9, null, "key", "invoice"), (_, _) => { }));
        await Step("send-refused", args[0], producer => Job(producer, new("no such name", "key", "invoice"), null), maxBlockMs: 60_000);
        await Step("send-unreachable", args[1], producer => Job(producer, new("input", "key", "invoice"), null));
        await Step("send-in-service", args[0], Service);

        async Task Step(string step, string servers, Func<KafkaProducer<string, string>, Task<string>> run, int maxBlockMs = 1000)
        {
            Console.Error.WriteLine($"# {step}");
            await using var producer = new KafkaProducer<string, string>(new ProducerOptions { BootstrapServers = servers, MaxBlockMs = maxBlockMs });
            await reports.SendAsync(new(step, "key", await run(producer)));
        }

        async Task<string> Job(KafkaProducer<string, string> producer, Barnabas.Client.Records.ProducerRecord<string, string> record, DeliveryCallback? callback)
        {
            try
            {
                producer.Send(record, callback);
            }
            catch (KafkaException failure)
            {
                return $"Send threw {failure.GetType().Name} with {failure.Code}";
            }

            await producer.FlushAsync();
            return "the job commits";
        }

        async Task<string> Service(KafkaProducer<string, string> producer)
        {
            var handled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            var builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services
                .AddKafkaConsumerService<string, string>(
                    new() { Topics = ["input"] },
                    options => options with { BootstrapServers = args[0], GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Earliest })
                .Handle((record, _, _) =>
                {
                    producer.Send(new("input", 9, null, record.Key, record.Value));
                    handled.SetResult();
                    return Task.CompletedTask;
                });
            using IHost host = builder.Build();
            await host.StartAsync();
            Task service = host.Services.GetServices<IHostedService>().OfType<BackgroundService>().Single().ExecuteTask!;
            bool hasStopped = await Task.WhenAny(handled.Task, service) == service;
            await host.StopAsync();

            // A service that has failed sets the exit code.
            Environment.ExitCode = 0;
            await using var consumer = new KafkaConsumer<string, string>(new ConsumerOptions { BootstrapServers = args[0], GroupId = "billing" });
            var offsets = await consumer.CommittedAsync([new("input", 0)]);
            return $"stopped: {hasStopped}, committed: {offsets.Values.Sum(offset => offset.Offset)}";
        }
        """;

    /// <summary>The topic of each step gets what the program has learned from its log or its metrics.</summary>
    public const string Observing = """
        using System.Diagnostics.Metrics;
        using System.Text.Json;
        using Barnabas.Client.Consuming;
        using Barnabas.Client.Errors;
        using Barnabas.Client.Producing;
        using Microsoft.Extensions.Logging;

        await using var producer = new KafkaProducer<string, string>(new ProducerOptions { BootstrapServers = args[0], MaxRequestSize = 1000 });
        await producer.SendAsync(new("observed", "key", "order"));

        Console.Error.WriteLine("# leftover-key");
        var log = new Log();
        var options = JsonSerializer.Deserialize<ConsumerOptions>("{\"EnableAutoCommit\":false,\"EnableAutoOffsetStore\":false}")!;
        await using var consumer = new KafkaConsumer<string, string>(
            options with { BootstrapServers = args[0], GroupId = "leftover", AutoOffsetReset = AutoOffsetReset.Earliest, Logging = log });
        consumer.Assign([new("observed", 0)]);
        await consumer.PollAsync(TimeSpan.FromMinutes(1));
        await consumer.CommitAsync();
        bool hasCommitted = (await consumer.CommittedAsync([new("observed", 0)])).Values.Any(offset => offset.Offset == 1);
        await producer.SendAsync(new("leftover-key", "key", $"commits or is told: {hasCommitted || log.NamesKey}"));

        Console.Error.WriteLine("# sent-messages");
        long unsent = 0;
        using var listener = new MeterListener { InstrumentPublished = (instrument, meters) => meters.EnableMeasurementEvents(instrument) };
        listener.SetMeasurementEventCallback<long>((instrument, count, tags, _) =>
        {
            if (instrument.Name == "messaging.client.sent.messages" && tags.ToArray().Any(tag => tag.Key == "error.type"))
            {
                unsent += count;
            }
        });
        listener.Start();
        try
        {
            await producer.SendAsync(new("observed", "key", new string('.', 2000)));
        }
        catch (KafkaException failure)
        {
            await producer.SendAsync(new("sent-messages", "key", $"{failure.Code}, counted as sent: {unsent}"));
        }

        sealed class Log : ILoggerFactory, ILogger
        {
            public bool NamesKey { get; private set; }

            public ILogger CreateLogger(string name) => this;

            public void AddProvider(ILoggerProvider provider) { }

            public void Dispose() { }

            public IDisposable? BeginScope<T>(T state) where T : notnull => null;

            public bool IsEnabled(LogLevel level) => level >= LogLevel.Error;

            void ILogger.Log<T>(LogLevel level, EventId id, T state, Exception? error, Func<T, Exception?, string> format) =>
                NamesKey |= IsEnabled(level) && format(state, error).Contains("EnableAutoOffsetStore");
        }
        """;
}
