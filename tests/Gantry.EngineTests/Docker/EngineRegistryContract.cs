using Gantry.Model.Services;
using Gantry.Worker.Docker;

namespace Gantry.EngineTests.Docker;

/// <summary>Contract tests for registry images, run against both engines.</summary>
public abstract class EngineRegistryContract : IAsyncLifetime
{
    private readonly List<string> _pulled = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private protected abstract IEngine Engine { get; }

    /// <summary>The login for the registry of <see cref="Image"/>.</summary>
    private protected abstract EngineRegistryAuth Login { get; }

    public abstract ValueTask InitializeAsync();

    /// <summary>Pushes a new, unique image under this tag.</summary>
    private protected abstract Task PushAsync(string tag);

    /// <summary>Returns the image reference as written in a compose file.</summary>
    private protected abstract string Image(string tag);

    [Fact]
    public async Task A_tag_resolves_to_a_pullable_digest_that_matches_a_pull_of_the_tag()
    {
        await PushAsync("v1");

        var digest = await DigestAsync("v1");
        await PullAsync(Image("v1"));

        var pinned = ImageReferenceParser.WithDigest(Image("v1"), digest);
        Assert.Equal([pinned], (await Engine.Images.InspectAsync(Image("v1"), Ct)).RepoDigests);
        Assert.Equal([Image("v1")], (await Engine.Images.InspectAsync(pinned, Ct)).RepoTags);
        await PullAsync(pinned);
    }

    [Fact]
    public async Task A_repushed_tag_resolves_to_a_new_image_while_the_local_image_keeps_its_tag()
    {
        await PushAsync("v1");
        var before = await DigestAsync("v1");
        await PullAsync(Image("v1"));

        await PushAsync("v1");
        var after = await DigestAsync("v1");
        await PullAsync(ImageReferenceParser.WithDigest(Image("v1"), after));

        Assert.NotEqual(before, after);
        var old = await Engine.Images.InspectAsync(Image("v1"), Ct);
        var next = await Engine.Images.InspectAsync(ImageReferenceParser.WithDigest(Image("v1"), after), Ct);
        Assert.NotEqual(old.Id, next.Id);
        Assert.Equal([ImageReferenceParser.WithDigest(Image("v1"), before)], old.RepoDigests);

        // Containerd's image store lists a digest among the tags.
        Assert.DoesNotContain(next.RepoTags, name => !ImageReferenceParser.HasDigest(name));
        Assert.Equal([ImageReferenceParser.WithDigest(Image("v1"), after)], next.RepoDigests);
    }

    [Fact]
    public async Task A_tag_that_the_registry_does_not_have_is_refused_by_its_name()
    {
        await PushAsync("v1");

        var e = await Assert.ThrowsAsync<EngineException>(() => DigestAsync("v2"));

        Assert.Equal(EngineFailureReason.Refused, e.Failure);
        Assert.Contains(Image("v2"), e.Message, StringComparison.Ordinal);
    }

    public virtual async ValueTask DisposeAsync()
    {
        foreach (var image in _pulled)
        {
            try
            {
                await Engine.Images.RemoveAsync(image, force: true, CancellationToken.None);
            }
            catch (EngineException ex) when (ex.IsNotFound)
            {
                // The image was already removed under another name.
            }
        }

        GC.SuppressFinalize(this);
    }

    private async Task<string> DigestAsync(string tag) =>
        (await Engine.Images.InspectInRegistryAsync(Image(tag), Login, Ct)).Descriptor.Digest;

    private async Task PullAsync(string image)
    {
        _pulled.Add(image);
        await foreach (var _ in Engine.Images.PullAsync(image, platform: null, Login, Ct)) { }
    }
}
