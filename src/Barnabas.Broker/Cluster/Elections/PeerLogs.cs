using Barnabas.Broker.Peers;
using Barnabas.Metadata.Control.Recovery;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Elections;

/// <summary>
/// Finds out what another broker's replicas hold, with requests that Apache Kafka answers too. Each names the current
/// leader epoch, so a replica answers only after it has stopped appending. Used once.
/// </summary>
internal sealed class PeerLogs(PeerQuestions peers, int brokerId)
{
    private readonly List<LogReport> _reports = [];

    /// <summary>Why a question was left unanswered, unless the broker's metadata was only behind or ahead.</summary>
    public string? Problem { get; private set; }

    public async Task<List<LogReport>> AskAsync(IEnumerable<LogQuestion> questions, TopicsImage topics)
    {
        var named = from question in questions
                    let topic = topics.Find(question.TopicId)
                    where topic is not null
                    select (topic.Name, question);
        List<Probe> open = await FindEndsAsync([.. named]).ConfigureAwait(false);
        while (true)
        {
            _reports.AddRange(from probe in open where probe.Search.Next is null select new LogReport(probe.Question, probe.Search.Log));
            open.RemoveAll(static probe => probe.Search.Next is null);
            if (open.Count == 0)
            {
                return _reports;
            }

            open = await AdvanceAsync(open).ConfigureAwait(false);
        }
    }

    /// <summary>A fetch beyond the end diverges, so its response has the end of the named epoch, and no records.</summary>
    private static FetchRequest FetchOf(List<Probe> probes, short version) => PeerRequests.Fetch(
        version,
        [
            .. probes.GroupBy(static probe => (probe.Topic, probe.Question.TopicId)).Select(static topic => new FetchRequest.FetchTopic
            {
                Topic = topic.Key.Topic,
                TopicId = topic.Key.TopicId,
                Partitions =
                [
                    .. topic.Select(static probe => new FetchRequest.FetchPartition
                    {
                        Partition = probe.Question.Partition,
                        CurrentLeaderEpoch = probe.Question.LeaderEpoch,
                        FetchOffset = probe.Search.End + 1,
                        LastFetchedEpoch = probe.Search.Next!.Value,
                    }),
                ],
            }),
        ]);

    private static ListOffsetsRequest ListOffsetsOf(List<(string Topic, LogQuestion Question)> questions) => new()
    {
        ReplicaId = PeerRequests.DebuggingReplicaId,
        Topics =
        [
            .. questions.GroupBy(static asked => asked.Topic).Select(static topic => new ListOffsetsRequest.ListOffsetsTopic
            {
                Name = topic.Key,
                Partitions =
                [
                    .. topic.Select(static asked => new ListOffsetsRequest.ListOffsetsPartition
                    {
                        PartitionIndex = asked.Question.Partition,
                        CurrentLeaderEpoch = asked.Question.LeaderEpoch,
                        Timestamp = ListOffsetsTimestamp.Latest,
                    }),
                ],
            }),
        ],
    };

    private async Task<List<Probe>> FindEndsAsync(List<(string Topic, LogQuestion Question)> questions)
    {
        var response = await peers.AskAsync(brokerId, ListOffsetsOf(questions), static response => response).ConfigureAwait(false);
        var answers = (response?.Topics ?? [])
            .SelectMany(static topic => topic.Partitions, static (topic, answer) => (topic.Name, Answer: answer))
            .ToLookup(static found => (found.Name, found.Answer.PartitionIndex), static found => found.Answer);
        List<Probe> probes = [];
        foreach (var (topic, question) in questions)
        {
            var answer = answers[(topic, question.Partition)].FirstOrDefault();
            if (answer is { ErrorCode: ErrorCode.None, Offset: >= 0 })
            {
                probes.Add(new Probe(topic, question, new EpochSearch(answer.Offset, question.LeaderEpoch)));
            }
            else
            {
                OnFailure(question, answer?.ErrorCode);
            }
        }

        return probes;
    }

    /// <summary>Takes each search one step further, and returns those that got an answer.</summary>
    private async Task<List<Probe>> AdvanceAsync(List<Probe> probes)
    {
        var response = await peers.AskAsync<FetchResponse, FetchResponse>(
            brokerId, ApiKey.Fetch, version => FetchOf(probes, version), static response => response).ConfigureAwait(false);
        var answers = (response?.Responses ?? [])
            .SelectMany(static topic => topic.Partitions, static (topic, answer) => (topic.TopicId, Answer: answer))
            .ToLookup(static found => (found.TopicId, found.Answer.PartitionIndex), static found => found.Answer);
        return probes.FindAll(probe => Advance(probe, answers[(probe.Question.TopicId, probe.Question.Partition)].FirstOrDefault()));
    }

    private bool Advance(Probe probe, FetchResponse.PartitionData? answer)
    {
        switch (answer)
        {
            case { ErrorCode: ErrorCode.None, DivergingEpoch: { EndOffset: >= 0 } found }:
                probe.Search.OnEpochEnd(found.Epoch, found.EndOffset, answer.LogStartOffset);
                return true;
            case { ErrorCode: ErrorCode.OffsetOutOfRange }:
                probe.Search.OnUnknownEpoch();
                return true;
            default:
                OnFailure(probe.Question, answer?.ErrorCode);
                return false;
        }
    }

    private void OnFailure(LogQuestion question, ErrorCode? error)
    {
        if (error == ErrorCode.KafkaStorageError)
        {
            _reports.Add(new LogReport(question, ReplicaLog.Unreadable));
        }
        else if (error is not (ErrorCode.UnknownLeaderEpoch or ErrorCode.FencedLeaderEpoch))
        {
            Problem = error is { } code ? $"it responds with {ErrorTable.Get(code).Name}" : "it does not respond";
        }
    }

    private sealed record Probe(string Topic, LogQuestion Question, EpochSearch Search);
}
