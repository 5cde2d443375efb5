# Enrolls this Windows machine: installs halod, its configuration and its keys.
#
# usage, as an administrator: enroll.ps1 -Token TOKEN

param([string]$Token)

# PowerShell parses up to the closing brace first, so a download that is cut off runs nothing.
& {
  $ErrorActionPreference = 'Stop'
  $ProgressPreference = 'SilentlyContinue'

  $server = @SERVER@
  $halodUrl = @HALOD_URL@
  $checksums = @CHECKSUMS@

  # Gives a folder to SYSTEM and the administrators alone. SIDs work in every language of Windows.
  function New-PrivateFolder([string]$Path) {
    $null = [IO.Directory]::CreateDirectory($Path)
    $system, $admins = '*S-1-5-18', '*S-1-5-32-544'
    $null = icacls $Path '/inheritance:r' '/grant:r' "${system}:(OI)(CI)F" "${admins}:(OI)(CI)F"
    if ($LASTEXITCODE -eq 0) { $null = icacls $Path '/setowner' $admins }
    if ($LASTEXITCODE -ne 0) { throw "$Path could not be protected. Run this as an administrator." }
  }

  function Save-Download([string]$Url, [string]$Name, [hashtable]$Options = @{}) {
    Invoke-WebRequest -UseBasicParsing -Uri $Url -OutFile (Join-Path $scratch $Name) @Options
  }

  # Windows cannot overwrite a running program, but it can rename it.
  function Install-File([string]$Name, [string]$Folder) {
    $target = Join-Path $Folder $Name
    $old = "$target.$([IO.Path]::GetRandomFileName()).old"
    if (Test-Path $target) { Move-Item $target $old }
    Copy-Item (Join-Path $scratch $Name) $target
    Remove-Item "$target.*.old" -ErrorAction SilentlyContinue
  }

  if ($Token -notmatch '^[A-Za-z0-9_-]+$') {
    throw 'The token is missing or malformed (usage: enroll.ps1 -Token TOKEN).'
  }
  # A 32-bit PowerShell finds the machine's real values in the W6432 variables.
  $arch = "$(@($env:PROCESSOR_ARCHITEW6432, $env:PROCESSOR_ARCHITECTURE -ne $null)[0])".ToLower()
  $programs = Join-Path @($env:ProgramW6432, $env:ProgramFiles -ne $null)[0] 'Halos'
  $expected = (ConvertFrom-StringData $checksums.Replace(' ', "`n"))["windows-$arch"]
  if (-not $expected) { throw "The server has no halod checksum for windows-$arch." }

  $settings = Join-Path $programs 'etc'
  $state = Join-Path $programs 'var'
  # Other users cannot read the credential here, or swap halod after its check.
  $scratch = Join-Path $state ([IO.Path]::GetRandomFileName())
  $settings, $state, $scratch | ForEach-Object { New-PrivateFolder $_ }
  try {
    # The token works only once, so the steps that are likely to fail come before its use.
    Save-Download $halodUrl.Replace('{os}', 'windows').Replace('{arch}', $arch) 'halod.exe'
    $actual = (Get-FileHash -Algorithm SHA256 (Join-Path $scratch 'halod.exe')).Hash
    if ($actual -ne $expected) {
      throw "checksum mismatch: halod has the SHA-256 $actual, but the server expects $expected."
    }
    Save-Download "$server/enroll/release.pub" 'release.pub' @{ MaximumRedirection = 0 }
    try {
      Save-Download "$server/enroll/killswitch.pub" 'killswitch.pub' @{ MaximumRedirection = 0 }
    } catch {
      # A server without a kill switch has no key for it.
      if ([int]$_.Exception.Response.StatusCode -ne 404) { throw }
    }
    Save-Download "$server/api/v1/enroll" 'halod.yaml' @{
      Method = 'Post'
      ContentType = 'application/json'
      Body = ConvertTo-Json @{ token = $Token; os = 'windows' }
      MaximumRedirection = 0
    }

    Install-File 'halod.exe' $programs
    Install-File 'release.pub' $settings
    if ((Get-Content (Join-Path $scratch 'halod.yaml')) -match '^killSwitch:') {
      Install-File 'killswitch.pub' $settings
    }
    Install-File 'halod.yaml' $settings
  } finally {
    Remove-Item $scratch -Recurse -Force
  }
  Write-Host "This machine is enrolled. Its configuration is in $settings."

  $halod = Join-Path $programs 'halod.exe'
  & $halod service install --start
  if ($LASTEXITCODE -eq 0) {
    Write-Host 'The halod service has started.'
  } else {
    Write-Warning "The halod service did not start. Try again: & '$halod' service install --start"
  }
}
