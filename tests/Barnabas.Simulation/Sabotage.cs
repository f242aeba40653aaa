namespace Barnabas.Simulation;

/// <summary>Deliberate mistakes. The simulator has to notice each of them, or it proves nothing.</summary>
internal enum Sabotage
{
    None,

    /// <summary>Grants every vote, also a second one in the same epoch.</summary>
    VoteTwice,

    /// <summary>Takes requests of old epochs for current ones.</summary>
    SkipEpochCheck,

    /// <summary>Tells followers that everything is committed that they receive.</summary>
    CommitEarly,

    /// <summary>Keeps records that another leader has replaced.</summary>
    ForgetToTruncate,

    /// <summary>Fetches on before the last batches are on disk.</summary>
    AnswerBeforeSync,

    /// <summary>Votes for candidates whose log lacks committed records.</summary>
    IgnoreLogOfCandidate,

    /// <summary>Follows a record that changes the voters only when it is committed.</summary>
    CountVotersWhenCommitted,

    /// <summary>Changes the voters again before the last change is committed.</summary>
    ChangeVotersTwice,

    /// <summary>Makes a node a voter that may have nothing yet.</summary>
    AddVoterAtOnce,

    /// <summary>Recovers the quorum in an epoch that the other nodes cannot tell from an ordinary one.</summary>
    RecoverInTheNextEpoch,

    /// <summary>Follows the leader of a cluster that was founded again, or restored from older copies.</summary>
    TrustAnyHistory,
}
