namespace Barnabas.Differential.Tests.Conversations;

/// <summary>Whole conversations of the classic group protocol, in every version. Member ids are compared by the client that got them.</summary>
public sealed class ClassicSuite : ConversationSuite
{
    private static readonly (string File, Conversation[] Conversations)[] s_files =
    [
        ("Memberships", ClassicMemberships.All), ("StaticMembers", ClassicStaticMembers.All), ("Refusals", ClassicRefusals.All), ("Timeouts", ClassicTimeouts.All),
        ("Offsets", ClassicOffsets.All), ("Administration", ClassicAdministration.All),
    ];

    internal static Conversation[] All { get; } = [.. s_files.SelectMany(static file => file.Conversations)];

    private protected override (string File, Conversation[] Conversations)[] Files => s_files;
}
