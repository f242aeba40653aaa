namespace Shop.Models;

public sealed record NewTopic(string Title);
