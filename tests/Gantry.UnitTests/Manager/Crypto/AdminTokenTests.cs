using Gantry.Manager.Crypto;

namespace Gantry.UnitTests.Manager.Crypto;

public sealed class AdminTokenTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-token-");

    private EncryptionKeyStore Keys => EncryptionKeyStore.FromDataDirectory(_folder.FullName);

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void An_undelivered_admin_token_is_regenerated()
    {
        var lost = AdminToken.Open(Keys).UnsavedToken;

        var next = AdminToken.Open(Keys);

        Assert.NotNull(next.UnsavedToken);
        Assert.NotEqual(lost, next.UnsavedToken);
        Assert.True(next.Matches(next.UnsavedToken));
        Assert.False(next.Matches(lost));
    }

    [Fact]
    public void A_saved_admin_token_stays_valid_across_restarts_and_is_not_shown_again()
    {
        var first = AdminToken.Open(Keys);
        first.Save();

        var next = AdminToken.Open(Keys);

        Assert.Null(next.UnsavedToken);
        Assert.True(next.Matches(first.UnsavedToken));
        Assert.False(next.Matches(null));
    }
}
