using Gantry.Testing;

namespace Gantry.UnitTests.Testing;

/// <summary>Histories are written as <c>w1:0-2</c>: kind, value, start and end.</summary>
public sealed class LinearizabilityCheckerTests
{
    [Theory]
    [InlineData("r0:0-1 w1:2-3 r1:4-5")]
    [InlineData("w1:0-9 r0:1-2 r1:3-4")]
    [InlineData("w1:0-5 w2:1-4 r1:6-7")]
    [InlineData("w1:0-99 w2:1-2 r2:3-4 r1:5-6")]
    public void A_history_that_some_order_explains_is_accepted(string history) => Assert.Null(Check(history));

    [Theory]
    [InlineData("w1:0-1 r0:2-3")]
    [InlineData("w1:0-1 w2:2-3 r1:4-5")]
    [InlineData("w1:0-9 r1:1-2 r0:3-4")]
    [InlineData("w1:0-99 r1:1-2 w2:3-4 r1:5-6")]
    [InlineData("r1:0-1 w1:2-3")]
    [InlineData("r7:0-1")]
    public void A_lost_stale_repeated_or_invented_write_is_rejected(string history) => Assert.NotNull(Check(history));

    private static string? Check(string history) =>
        LinearizabilityChecker.FindViolation(
            from text in history.Split(' ')
            let numbers = text[1..].Split(':', '-').Select(long.Parse).ToList()
            select new RegisterOperation(text[0] == 'w', numbers[0], numbers[1], numbers[2])
        );
}
