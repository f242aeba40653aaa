namespace Barnabas.Operations.Filters;

/// <summary>An operator, a parenthesis or a whole condition of a filter, and the index of its first character.</summary>
internal sealed record FilterToken(FilterToken.Kinds Kind, int At, string Text, Condition? Condition = null)
{
    internal enum Kinds
    {
        Text,
        Comparison,
        And,
        Or,
        Not,
        Open,
        Close,
    }
}
