namespace Barnabas.Metadata.Images;

/// <summary>What a <see cref="ClientQuotaEntity"/> says about one type: a name, the default, or nothing.</summary>
internal readonly record struct QuotaSelector(bool IsSet, string? Name)
{
    public static QuotaSelector Default => new(IsSet: true, null);

    public static QuotaSelector Unset => new(IsSet: false, null);

    public static QuotaSelector Of(ClientQuotaEntity entity, string type) =>
        entity.Parts.Where(part => part.Key == type).Select(static part => new QuotaSelector(IsSet: true, part.Value)).FirstOrDefault(Unset);
}
