namespace Barnabas.Operations.Surveys;

/// <summary>What a <see cref="Survey"/> collects besides offsets, sizes and the consumers' lag. Each part costs requests or memory.</summary>
[Flags]
internal enum SurveyParts
{
    None = 0,

    /// <summary>The replicas that a move is adding.</summary>
    Moves = 1,

    /// <summary>Whether a partition has records in an object store, on brokers that do not report their size.</summary>
    RemoteSizes = 2,

    /// <summary>Share groups, and groups of workers such as those of Kafka Connect.</summary>
    OtherGroups = 4,

    /// <summary>The last stable offsets, which show that an open transaction explains a lag.</summary>
    Transactions = 8,

    /// <summary>Each group's <see cref="GroupFacts.Commits"/>, which also show a commit that stays beyond the end of its log.</summary>
    Commits = 16,

    /// <summary>What lists of all topics and groups show.</summary>
    Overview = Moves | RemoteSizes | OtherGroups,
}
