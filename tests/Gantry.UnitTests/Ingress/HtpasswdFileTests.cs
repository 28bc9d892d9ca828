using System.Text;
using Gantry.Ingress.Routing;

namespace Gantry.UnitTests.Ingress;

/// <summary>Files as <c>htpasswd</c> and <c>openssl passwd</c> write them.</summary>
public sealed class HtpasswdFileTests
{
    private const string File = """
        apr1:$apr1$abcdefgh$bw9gEObk10asetVLiysIZ0
        long:$apr1$xyz$6NBegbB/1Q2/QIPvOv7zQ1
        empty:$apr1$xyz$Pix4eE3fQHxJjb6LqtyMK1
        sha:{SHA}kGByAB793z4R5tK1eC9Hd/4Dhzk=
        bcrypt:$2b$04$abcdefghijklmnopqrstuuPWRtT5yx7FBi4dcf6ROhboeNunUrLQ.
        damaged:$2b$04$abc
        plain:geheim
        no-password
        """;

    [Theory]
    [InlineData("apr1", "geheim", true)]
    [InlineData("apr1", "Geheim", false)]
    [InlineData("apr1", "", false)]
    [InlineData("long", "a much longer password, with more than sixteen letters", true)]
    [InlineData("empty", "", true)]
    [InlineData("sha", "geheim", true)]
    [InlineData("sha", "x", false)]
    [InlineData("bcrypt", "geheim", true)]
    [InlineData("bcrypt", "x", false)]
    [InlineData("damaged", "geheim", false)]
    [InlineData("plain", "geheim", false)]
    [InlineData("no-password", "", false)]
    [InlineData("nobody", "geheim", false)]
    public async Task A_user_is_accepted_only_with_the_right_password(string name, string password, bool expected)
    {
        var file = new HtpasswdFile(File);
        var header = CreateHeader($"{name}:{password}");

        Assert.Equal(expected, await file.AuthenticateAsync(header, Ct));
        Assert.Equal(expected, await file.AuthenticateAsync(header, Ct));
    }

    [Theory]
    [InlineData("")]
    [InlineData("Basic")]
    [InlineData("Basic %%%")]
    [InlineData("Basic YXByMQ==")]
    [InlineData("Bearer YXByMTpnZWhlaW0=")]
    public async Task Invalid_authorization_headers_are_rejected(string header) =>
        Assert.False(await new HtpasswdFile(File).AuthenticateAsync(header, Ct));

    [Fact]
    public async Task Password_guesses_are_queued_without_delaying_known_users()
    {
        var file = new HtpasswdFile($"ana:{BCrypt.Net.BCrypt.HashPassword("right", workFactor: 10)}");
        Assert.True(await file.AuthenticateAsync(CreateHeader("ana:right"), Ct));
        using var gone = CancellationTokenSource.CreateLinkedTokenSource(Ct);

        var guesses = Enumerable
            .Range(0, 100)
            .Select(i => file.AuthenticateAsync(CreateHeader($"ana:{i}"), gone.Token).AsTask())
            .ToList();
        Assert.True(await file.AuthenticateAsync(CreateHeader("ana:right"), Ct));
        await gone.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => guesses[^1]);
    }

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private static string CreateHeader(string credentials) =>
        $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(credentials))}";
}
