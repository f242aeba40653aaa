using System.CommandLine;
using System.Text;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Producing;

/// <summary><c>barnabas produce</c>: sends the records of standard input. Kafka has no such tool.</summary>
internal sealed class ProduceTool : Tool
{
    private const string Lines = "lines", Json = "json";

    public ProduceTool() => Input.CompletionSources.Add(Lines, Json);

    internal override string Name => "produce";

    internal override string Summary => "Sends each line of standard input as a record, and says where it went.";

    internal override string[] Examples => ["orders -k alice -H source:web", "copy --input json < orders.json"];

    internal override IEnumerable<Option> Options => [Key, Header, Partition, Input, KeepPartitions, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Topic];

    private Connection Connection { get; } = Connection.ForChanging();

    private Argument<string> Topic { get; } = Flags.Word("topic", "It has to exist.");

    private Option<string?> Key { get; } = Flags.Text("--key", "text", "The key of every record.").Or("-k");

    private Option<string[]> Header { get; } = Flags.Texts("--header", "name:value", "A header of every record; may be repeated.").Or("-H");

    private Option<int?> Partition { get; } = Flags.Number("--partition", "n", "The partition of every record (default: by its key).").Or("-p");

    private Option<string?> Input { get; } = Flags.Text("--input", "form", "lines (default), or json for the records of 'consume --output json'.");

    private Option<bool> KeepPartitions { get; } = Flags.Switch("--keep-partitions", "With --input json: sends each record to the partition that it names.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        var template = TemplateOf(run);
        int partitions;
        await using (var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false))
        {
            partitions = (await KnownTopic.PartitionsAsync(run, admin, template.Topic, template.Partition).ConfigureAwait(false)).Max(static id => id.Partition) + 1;
        }

        if (run.Context.IsInputTerminal)
        {
            run.Context.Error.WriteLine($"Type a record on each line; {(OperatingSystem.IsWindows() ? "Ctrl-Z and Enter" : "Ctrl-D")} ends.");
        }

        var sent = new SentRecords(template.Topic);
        await using (var producer = new KafkaProducer<byte[]?, byte[]?>(await OptionsAsync(run).ConfigureAwait(false)))
        {
            try
            {
                await Task.Run(() => SendAll(run, producer, template, partitions, sent), run.Cancellation).WaitAsync(run.Cancellation).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (run.Cancellation.IsCancellationRequested)
            {
                // A read cannot be interrupted, so it is abandoned. What was read before is still delivered and counted.
            }
        }

        sent.Report(run);
        return 0;
    }

    private ProducerRecord<byte[]?, byte[]?> TemplateOf(Invocation run)
    {
        switch (run.Get(Input) ?? Lines)
        {
            case Lines:
                run.Refuse($"{Input.Name} {Lines}", KeepPartitions);
                break;
            case not Json and var other:
                throw new UsageException($"{Input.Name} is '{other}'; it is {Lines} or {Json}.");
        }

        if (run.Has(Partition))
        {
            run.Refuse(Partition.Name, KeepPartitions);
        }

        var headers = run.All(Header).Select(text => text.Split(':', 2) is [[_, ..] name, var value]
            ? new Header(name, Encoding.UTF8.GetBytes(value))
            : throw new UsageException($"{Header.Name} needs a colon after the name, as in source:web."));
        byte[]? key = run.Get(Key) is { } given ? Encoding.UTF8.GetBytes(given) : null;
        return new ProducerRecord<byte[]?, byte[]?>(run.Get(Topic), run.Get(Partition), null, key, null, run.Has(Header) ? new Headers(headers) : null);
    }

    private Task<ProducerOptions> OptionsAsync(Invocation run)
    {
        var properties = Connection.PropertiesOf(run.Parsed);
        properties.Remove("key.serializer");
        properties.Remove("value.serializer");
        properties.Remove("transactional.id");
        properties.TryAdd("client.id", "barnabas-produce");
        properties.TryAdd("batch.size", $"{128 << 10}");

        // The topic's limit decides, so that a large record can be copied.
        properties.TryAdd("max.request.size", $"{32 << 20}");
        return Connection.ProducerOptionsAsync(properties, run.Parsed, run.Context, run.Cancellation);
    }

    private void SendAll(Invocation run, KafkaProducer<byte[]?, byte[]?> producer, ProducerRecord<byte[]?, byte[]?> template, int partitions, SentRecords sent)
    {
        bool isJson = run.Get(Input) == Json;
        bool keepsPartitions = run.Has(KeepPartitions);
        RecordInput? input = null;
        try
        {
            input = RecordInput.Open(run.Context.Input);
            while (!sent.HasFailed && (isJson ? NextJson(input) : NextLine(input)) is { } record && !run.Cancellation.IsCancellationRequested)
            {
                if (record.Partition >= partitions)
                {
                    throw new FormatException($"{record.Topic} has no partition {record.Partition}.");
                }

                long line = input.Line;
                producer.Send(record, (place, failure) => sent.OnDelivery(line, place, failure));
            }
        }
        catch (Exception e) when (e is FormatException or KafkaException or IOException)
        {
            sent.OnFailure(input?.Line ?? 1, e);
        }

        ProducerRecord<byte[]?, byte[]?>? NextLine(RecordInput from) => from.ReadLine() is { } value ? template with { Value = value } : null;

        ProducerRecord<byte[]?, byte[]?>? NextJson(RecordInput from)
        {
            using var json = from.ReadJson();
            return json is null ? null : JsonRecords.Read(json.RootElement, template, keepsPartitions);
        }
    }
}
