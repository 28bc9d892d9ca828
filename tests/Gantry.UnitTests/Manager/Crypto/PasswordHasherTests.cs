using Gantry.Manager.Crypto;

namespace Gantry.UnitTests.Manager.Crypto;

/// <summary>S11: stored password hashes are expensive to brute-force.</summary>
public sealed class PasswordHasherTests
{
    [Fact]
    public void A_password_is_hashed_slowly_and_differently_each_time()
    {
        var (one, other) = (PasswordHasher.Hash("correct horse"), PasswordHasher.Hash("correct horse"));

        Assert.StartsWith("pbkdf2-sha256:600000:", one, StringComparison.Ordinal);
        Assert.NotEqual(one, other);
        Assert.True(PasswordHasher.Matches("correct horse", one));
        Assert.False(PasswordHasher.Matches("correct horsf", one));
        Assert.False(PasswordHasher.Matches("correct horse", hash: null));
    }
}
