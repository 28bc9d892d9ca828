namespace Gantry.Model.Api;

/// <summary>A newly created join token: the only response that contains its text.</summary>
/// <param name="Text">The value for <c>gantry worker --token</c>.</param>
/// <param name="Managers">Values for <c>gantry worker --join</c>, which takes one of them.</param>
public sealed record NewJoinToken(JoinTokenItem Token, string Text, IReadOnlyList<string> Managers);
