namespace Barnabas.Protocol.Wire;

/// <summary>
/// The tagged fields that Barnabas adds to Kafka's messages and records; protocol/README.md describes them. They lie far
/// above Apache Kafka's tags, which count from 0. Rolling upgrades depend on these numbers, so never change or reuse one.
/// </summary>
internal static class ExtensionTags
{
    public const int AwaitedShareState = 0xBA41;
    public const int BackupRound = 0xBA42;
    public const int Changes = 0xBA43;
    public const int LogSurvey = 0xBA45;
    public const int SurveyStarts = 0xBA46;
    public const int Holes = 0xBA48;
    public const int Deletion = 0xBA49;
    public const int History = 0xBA4A;
    public const int RemoteSizes = 0xBA4A;
    public const int CopySupport = 0xBA4D;
    public const int Lineage = 0xBA4F;
    public const int Status = 0xBA50;
    public const int Registry = 0xBA53;
    public const int Takeover = 0xBA54;
    public const int SharePause = 0xBA57;
    public const int UncleanElection = 0xBA58;

    /// <summary>Ignored. Offset commit records of 0.6.0 may have this field, so the number must get no other meaning.</summary>
    public const int DisplacedOffset = 0xBA59;
    public const int DeletedBelow = 0xBA5A;
    public const int Sickness = 0xBA5B;
    public const int RestorePoint = 0xBA5C;
    public const int FlushDelay = 0xBA5D;
    public const int FetchAhead = 0xBA5E;
    public const int FlushConfirmation = 0xBA5F;
    public const int TopicCondition = 0xBA60;
    public const int TopicInheritance = 0xBA61;
    public const int TopicOrigin = 0xBA67;
    public const int Arrival = 0xBA6A;
    public const int KnownPartitions = 0xBA6B;
    public const int Usage = 0xBA75;
    public const int Logins = 0xBA76;
    public const int FailingJobs = 0xBA80;
    public const int FailureSource = 0xBA84;
    public const int EmptySince = 0xBA88;
    public const int RecordedStart = 0xBA89;
    public const int DefaultFactor = 0xBA8C;
    public const int BalancerMove = 0xBA8D;
    public const int RecordsEnd = 0xBA98;
    public const int MemberSilence = 0xBA99;
}
