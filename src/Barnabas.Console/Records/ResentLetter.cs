using System.Net;
using Barnabas.Client.Producing;
using Barnabas.Client.Redriving;
using Barnabas.Operations.Records;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Records;

/// <summary>The dead letter that a produced record stands for. The record's transaction notes it as put back, so no redrive repeats it.</summary>
internal sealed record ResentLetter(string Topic, int Partition, long Offset, bool Again = false)
{
    public RecordSender SenderFor(ApiCall call, ProduceApi.NewRecord record, ProducerOptions options, RecordImport import)
    {
        if (record is { Key: null, Value: null, Headers: { } headers } && DeadLetterNames.MeanNoCopy(headers.Select(static header => header.Key)))
        {
            throw new Refusal("The record was not sent: this dead letter has no copy of the failed record. Send the original again.");
        }

        var redrive = new Redrive(call.Admin, call.Session.Options, Topic) { Choice = new RedriveChoice { Again = Again } };
        return new RecordSender(options with { TransactionalId = redrive.Id, Retries = int.MaxValue }, import, call.Aborted)
        {
            Enclose = async (producer, write) => await redrive.ReplaceAsync(producer, (Partition, Offset), write, call.Aborted)
                ?? throw new Refusal(
                    "The record was not sent: this dead letter was put back before. To repeat it, select \"Send it once more\".",
                    HttpStatusCode.Conflict),
        };
    }
}
